#pragma once

#include "extras/real/wire/wire.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

/// What the decoders of PostgreSQL and MySQL share.
namespace lockstep::real {

enum class Dialect : std::uint8_t { Postgres, Mysql };

/// Puts the statements of one connection into words, in the order in which they are carried out.
class SqlSession {
public:
    explicit SqlSession(Dialect dialect) : dialect_(dialect) {}

    /// Returns the text, the tables and `only_reads` of one or several statements. COMMIT and
    /// ROLLBACK get the tables of their transaction.
    Wire::Words words_of(std::string_view sql, const std::vector<Wording>& parameters = {});

private:
    Dialect dialect_;
    Wire::Words transaction_{.only_reads = true};
};

/// Returns the number of question marks that stand for parameters in a statement of MySQL.
std::size_t placeholders_in(std::string_view sql);

/// Collects the results that make up one reply. Of each, it shows the first row.
class SqlResults {
public:
    /// Names the columns of the next result. The values of one such as `password` are hidden.
    void describe(const std::vector<std::string>& columns);
    bool wants_values() const { return rows_ == 0; }
    /// Needs the values only if wants_values().
    void add_row(std::string_view bytes, std::vector<Wording> values);
    /// Ends a result. `without_rows` is its text if it has none.
    void end_result(const Wording& without_rows);
    void add_error(std::string_view message);
    /// Returns the text of all results since the last call.
    Wording take();

private:
    void add(const Wording& text);

    Wording text_;
    std::size_t results_ = 0;
    Wording first_row_;
    std::uint64_t rows_ = 0;
    std::vector<Secrecy> secrecy_;  ///< for each column; empty if the result has no description
    /// A prepared statement is described only once. So a result without a description hides what
    /// was hidden in any earlier one with as many columns.
    std::map<std::size_t, std::vector<Secrecy>> earlier_secrecy_;
};

}  // namespace lockstep::real
