#pragma once

#include "extras/real/wire/mysql_values.hpp"
#include "extras/real/wire/sql.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::real {

/// The capabilities that change the format of packets. The upper half is MariaDB's own.
namespace mysql_capability {
inline constexpr std::uint64_t is_not_mariadb = 1;
inline constexpr std::uint64_t compression = 1 << 5 | 1 << 26;
inline constexpr std::uint64_t protocol_41 = 1 << 9;
inline constexpr std::uint64_t tls = 1 << 11;
inline constexpr std::uint64_t no_eof = 1 << 24;
inline constexpr std::uint64_t optional_columns = 1 << 25 | std::uint64_t{1} << 36;
inline constexpr std::uint64_t query_attributes = 1 << 27;
inline constexpr std::uint64_t extended_columns = std::uint64_t{1} << 35;
}  // namespace mysql_capability

struct MysqlColumns {
    std::vector<std::string> names;
    std::vector<MysqlType> types;
};

/// Reads the packets of one reply of MySQL.
class MysqlReply {
public:
    /// The form of a reply follows from its command.
    enum class Form : std::uint8_t {
        Login,       ///< OK, an error, or a further demand
        OnePacket,   ///< OK or an error, or a line of statistics
        Prepared,    ///< the ID of the statement, its parameters and its columns
        TextRows,    ///< one or more results
        BinaryRows,  ///< the same, for a prepared statement
        Fetched,     ///< only the rows, from a cursor
        FieldList,   ///< only columns
    };

    MysqlReply(Form form, std::uint64_t capabilities, const Secrets& secrets);

    /// Returns true if the packet is the last one. `columns` are those that the statement last had,
    /// because a server may leave them out.
    bool read(std::string_view packet, MysqlColumns& columns, SqlResults& results);

    // These tell more about a whole reply.
    bool demands_login() const { return demands_login_; }
    bool demands_file() const { return demands_file_; }
    std::uint64_t statement_id() const { return statement_id_; }  ///< 0 if it has none

private:
    enum class Part : std::uint8_t {
        Head,
        Parameters,
        AfterParameters,
        Columns,
        AfterColumns,
        Rows
    };

    bool read_head(Fields fields, MysqlColumns& columns, SqlResults& results);
    bool read_prepared(Fields fields, MysqlColumns& columns);
    void read_column(Fields fields, MysqlColumns& columns) const;
    bool read_row(Fields fields, const MysqlColumns& columns, SqlResults& results);
    /// Goes on to the next part that has packets. Returns true if there is none.
    bool advance();
    bool has(std::uint64_t capability) const { return (capabilities_ & capability) != 0; }

    Form form_;
    std::uint64_t capabilities_;
    const Secrets* secrets_;
    Part part_;
    std::uint64_t parameters_left_ = 0;
    std::uint64_t columns_left_ = 0;
    bool demands_login_ = false;
    bool demands_file_ = false;
    std::uint64_t statement_id_ = 0;
};

}  // namespace lockstep::real
