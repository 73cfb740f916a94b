#include "extras/real/wire/mysql_replies.hpp"

#include "core/base/format.hpp"

namespace lockstep::real {
namespace {

// The first byte of a packet.
constexpr char ok_mark = '\0';
constexpr char null_or_file_mark = '\xfb';
constexpr char eof_mark = '\xfe';
constexpr char error_mark = '\xff';

// The status in an OK or EOF packet.
constexpr std::uint64_t has_more_results = 0x08;
constexpr std::uint64_t has_cursor = 0x40;

struct MysqlEnding {
    std::uint64_t changed_rows = 0;
    std::uint64_t status = 0;
};

MysqlEnding ending_in(Fields fields, bool is_ok_packet) {
    MysqlEnding ending;
    fields.bytes(1);
    if (is_ok_packet) {
        ending.changed_rows = mysql_number(fields);
        mysql_number(fields);  // the last inserted ID
    } else {
        fields.bytes(2);  // the number of warnings
    }
    ending.status = fields.little_endian(2);
    return ending;
}

/// Returns false for a report of progress, which MariaDB sends in the form of an error.
bool read_mysql_error(Fields fields, SqlResults& results) {
    constexpr std::uint64_t progress = 0xffff;
    constexpr std::size_t size_of_sql_state = 6;
    fields.bytes(1);
    if (fields.little_endian(2) == progress) return false;
    if (fields.rest().starts_with('#')) fields.bytes(size_of_sql_state);
    results.add_error(fields.rest());
    return true;
}

}  // namespace

MysqlReply::MysqlReply(Form form, std::uint64_t capabilities, const Secrets& secrets)
    : form_(form),
      capabilities_(capabilities),
      secrets_(&secrets),
      part_(form == Form::Fetched ? Part::Rows : Part::Head) {}

bool MysqlReply::read(std::string_view packet, MysqlColumns& columns, SqlResults& results) {
    if (packet.empty()) throw Unreadable();
    const Fields fields(packet);
    if (packet.front() == error_mark) return read_mysql_error(fields, results);
    switch (part_) {
        case Part::Head:
            return read_head(fields, columns, results);
        case Part::Rows:
            return read_row(fields, columns, results);
        case Part::Parameters:
            return --parameters_left_ == 0 && advance();
        case Part::AfterParameters:
            return advance();
        case Part::Columns:
            read_column(fields, columns);
            return --columns_left_ == 0 && advance();
        case Part::AfterColumns:
            if (form_ != Form::BinaryRows || (ending_in(fields, false).status & has_cursor) == 0)
                return advance();
            results.end_result("a cursor");
            return true;
    }
    return false;
}

bool MysqlReply::advance() {
    const bool has_eof = !has(mysql_capability::no_eof);
    if (part_ == Part::Parameters && has_eof)
        part_ = Part::AfterParameters;
    else if (part_ == Part::Head && parameters_left_ > 0)
        part_ = Part::Parameters;
    else if (columns_left_ > 0)
        part_ = Part::Columns;
    else if (has_eof &&
             (part_ == Part::Columns || (part_ == Part::Head && form_ != Form::Prepared)))
        part_ = Part::AfterColumns;
    else
        part_ = Part::Rows;
    return part_ == Part::Rows && form_ == Form::Prepared;
}

bool MysqlReply::read_head(Fields fields, MysqlColumns& columns, SqlResults& results) {
    const char mark = fields.rest().front();
    if (form_ == Form::Login) {
        // The plugin caching_sha2_password announces with this packet that OK follows.
        if (fields.rest() == "\1\3") return false;
        demands_login_ = mark != ok_mark;
        return true;
    }
    if (form_ == Form::Prepared) return read_prepared(fields, columns);
    if (form_ == Form::FieldList && mark != eof_mark) return false;
    if (form_ == Form::FieldList || form_ == Form::OnePacket) {
        results.end_result("OK");
        return true;
    }
    if (mark == null_or_file_mark) {
        demands_file_ = true;
        return true;
    }
    if (mark == ok_mark) {
        const auto [rows, status] = ending_in(fields, true);
        results.end_result(rows == 0 ? "OK"
                                     : fmt::format("OK, {} row{}", rows, rows == 1 ? "" : "s"));
        return (status & has_more_results) == 0;
    }
    columns_left_ = mysql_number(fields);
    if (has(mysql_capability::optional_columns) && fields.rest().starts_with('\0'))
        columns_left_ = 0;
    else
        columns = {};
    return advance();
}

bool MysqlReply::read_prepared(Fields fields, MysqlColumns& columns) {
    constexpr std::size_t size_before_flag = 3;
    fields.bytes(1);
    statement_id_ = fields.little_endian(4);
    columns_left_ = fields.little_endian(2);
    parameters_left_ = fields.little_endian(2);
    columns = {};
    const bool has_flag =
        has(mysql_capability::optional_columns) && fields.rest().size() > size_before_flag;
    return (has_flag && fields.rest()[size_before_flag] == '\0') || advance();
}

void MysqlReply::read_column(Fields fields, MysqlColumns& columns) const {
    constexpr int strings_before_name = 4;
    constexpr std::uint64_t is_unsigned = 0x20;
    for (int i = 0; i < strings_before_name; ++i) mysql_string(fields);
    // The name in the result, and that in the table. Either may tell of a secret.
    const std::string alias(mysql_string(fields));
    columns.names.push_back(alias + " " + std::string(mysql_string(fields)));
    if (has(mysql_capability::extended_columns)) mysql_string(fields);
    fields.bytes(1);  // the size of the rest
    const auto charset = static_cast<std::uint16_t>(fields.little_endian(2));
    fields.bytes(4);  // the longest value
    const auto code = static_cast<std::uint8_t>(fields.little_endian(1));
    columns.types.push_back({code, (fields.little_endian(2) & is_unsigned) != 0, charset});
}

bool MysqlReply::read_row(Fields fields, const MysqlColumns& columns, SqlResults& results) {
    // A row begins with this mark only if it has 16 MB, which is more than a decoder takes.
    if (fields.rest().front() == eof_mark) {
        const std::uint64_t status = ending_in(fields, has(mysql_capability::no_eof)).status;
        const bool opens_cursor = form_ == Form::BinaryRows && (status & has_cursor) != 0;
        results.end_result(opens_cursor ? "a cursor" : "no rows");
        part_ = Part::Head;
        return (status & has_more_results) == 0 || form_ == Form::Fetched;
    }
    const std::string_view row = fields.rest();
    std::vector<Wording> values;
    if (results.wants_values()) results.describe(columns.names);
    if (results.wants_values() && form_ == Form::TextRows) {
        while (!fields.rest().empty()) {
            const bool is_null = fields.rest().front() == null_or_file_mark;
            if (is_null) fields.bytes(1);
            const MysqlType type =
                values.size() < columns.types.size() ? columns.types[values.size()] : MysqlType();
            values.push_back(is_null ? "null" : mysql_text_value(fields, type, *secrets_));
        }
    } else if (results.wants_values()) {
        // The bit of the first column is the third one.
        fields.bytes(1);
        const std::string_view nulls = fields.bytes((columns.types.size() + 2 + 7) / 8);
        for (std::size_t i = 0; i < columns.types.size(); ++i)
            values.push_back(has_bit(nulls, i + 2)
                                 ? "null"
                                 : mysql_binary_value(fields, columns.types[i], *secrets_));
    }
    results.add_row(row, std::move(values));
    return false;
}

}  // namespace lockstep::real
