// This is no parser of SQL. It looks at keywords, which is enough to label a statement.
#include "extras/real/wire/sql.hpp"

#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "extras/real/wire/decoding.hpp"

#include <algorithm>
#include <cctype>
#include <set>
#include <span>
#include <utility>

namespace lockstep::real {
namespace {

struct SqlToken {
    enum class Kind : std::uint8_t { Word, QuotedName, Other };
    Kind kind = Kind::Other;
    std::string text;  ///< in lower case; a string has only its quote

    bool is_name() const { return kind != Kind::Other; }
    /// True for these keywords or signs.
    bool is(std::string_view list) const {
        return kind != Kind::QuotedName && is_among(text, list);
    }
};
using SqlTokens = std::span<const SqlToken>;

bool is_part_of_word(char c) {
    const auto byte = static_cast<unsigned char>(c);
    return std::isalnum(byte) != 0 || c == '_' || byte > 127;
}

/// Returns the size of the comment, string or quoted name at the start of `sql`, or else 0.
std::size_t enclosed_size(std::string_view sql, Dialect dialect, bool follows_e) {
    const bool is_mysql = dialect == Dialect::Mysql;
    const auto through = [&](std::string_view end, std::size_t from) {
        const std::size_t at = sql.find(end, from);
        return at == std::string_view::npos ? sql.size() : at + end.size();
    };
    if (sql.starts_with(is_mysql ? "-- " : "--") || (is_mysql && sql[0] == '#'))
        return through("\n", 1);
    if (sql.starts_with("/*")) return through("*/", 2);
    if (sql[0] == '$' && !is_mysql) {
        std::size_t end = 1;
        while (end < sql.size() && is_part_of_word(sql[end])) ++end;
        return sql.substr(end).starts_with('$') ? through(sql.substr(0, end + 1), end + 1) : 0;
    }
    if (sql[0] != '\'' && sql[0] != '"' && sql[0] != '`') return 0;
    const bool has_escapes = is_mysql ? sql[0] != '`' : follows_e;
    std::size_t end = 1;
    while (end < sql.size() && sql[end] != sql[0]) end += has_escapes && sql[end] == '\\' ? 2 : 1;
    return std::min(end + 1, sql.size());
}

/// Calls `take` with each token, until it returns false.
template <class Take>
void for_each_token(std::string_view sql, Dialect dialect, Take take) {
    using enum SqlToken::Kind;
    for (bool follows_e = false; !sql.empty();) {
        std::size_t size = enclosed_size(sql, dialect, follows_e);
        const char first = sql.front();
        SqlToken token{Other, std::string(1, first)};
        const bool is_skipped = size > 0 ? first == '-' || first == '#' || first == '/'
                                         : std::isspace(static_cast<unsigned char>(first)) != 0;
        if (size > 2 && first == (dialect == Dialect::Mysql ? '`' : '"')) {
            token = {QuotedName, in_lower_case(sql.substr(1, size - 2))};
        } else if (is_part_of_word(first)) {
            while (size < sql.size() && is_part_of_word(sql[size])) ++size;
            token = {first >= '0' && first <= '9' ? Other : Word,
                     in_lower_case(sql.substr(0, size))};
        }
        follows_e = token.text == "e";
        sql.remove_prefix(std::max<std::size_t>(size, 1));
        if (!is_skipped && !take(std::move(token))) return;
    }
}

/// Keywords that may stand before a bracket, and functions that change nothing.
constexpr std::string_view harmless_before_bracket =
    " abs all and any array array_agg as avg between by case cast char coalesce concat convert "
    "count"
    " current_database current_schema current_setting current_timestamp database date date_trunc"
    " decimal distinct else except exists extract filter from greatest having if ifnull in"
    " intersect join json_agg lateral least length like limit lower max min not now nullif numeric"
    " on or over replace round row row_number select some string_agg substring sum then timestamp"
    " to_regclass trim union unix_timestamp unnest upper using values varchar version when where ";

/// A function that is not known may write or take a lock, as `pg_advisory_lock` does.
bool statement_only_reads(SqlTokens tokens) {
    if (!tokens.front().is(" ( begin desc describe explain savepoint select set show start table"
                           " use values with "))
        return false;
    for (std::size_t i = 0; i < tokens.size(); ++i) {
        if (tokens[i].is(" delete insert into merge next share update ") ||
            (tokens.front().is(" set ") && tokens[i].is(" global password persist ")))
            return false;
        const bool is_call =
            tokens[i].is_name() && i + 1 < tokens.size() && tokens[i + 1].is(" ( ");
        if (is_call && !tokens[i].is(harmless_before_bracket)) return false;
    }
    return true;
}

/// Keywords that end a list of tables, or that stand where a table could.
constexpr std::string_view no_tables =
    " cross except fetch for from full group having inner intersect join left limit lock natural"
    " nowait of offset on order outfile returning right select set skip stdin stdout union using"
    " values where window with ";

/// Adds the tables of a list such as `public.a x, b AS y`, without their schemas.
void add_tables(Wire::Words& words, SqlTokens list, bool may_be_function) {
    const auto is = [&](std::size_t at, std::string_view keywords) {
        return at < list.size() && list[at].is(keywords);
    };
    const auto is_name = [&](std::size_t at) {
        return at < list.size() && list[at].is_name() && !list[at].is(no_tables);
    };
    for (std::size_t at = 0;; ++at) {
        while (is(at, " exists if ignore into lateral low_priority not only table tables ")) ++at;
        if (!is_name(at)) return;
        while (is(at + 1, " . ") && at + 2 < list.size()) at += 2;
        if (may_be_function && is(at + 1, " ( ")) return;
        add_name(words, list[at++].text);
        if (is(at, " as ")) ++at;
        if (is_name(at)) ++at;
        if (!is(at, " , ")) return;
    }
}

Wire::Words access_of_statement(SqlTokens tokens) {
    Wire::Words words{.only_reads = statement_only_reads(tokens)};
    const bool is_about_index =
        tokens.size() > 2 && (tokens[1].is(" index ") || tokens[2].is(" index "));
    for (std::size_t i = 0; i < tokens.size(); ++i) {
        const auto follows = [&](std::size_t distance, std::string_view keywords) {
            return i >= distance && tokens[i - distance].is(keywords);
        };
        // IS DISTINCT FROM, EXTRACT(epoch FROM ...), FOR UPDATE and ON DUPLICATE KEY UPDATE.
        if (follows(1, " distinct for key on ") || follows(3, " extract substring trim ")) continue;
        const bool is_source = tokens[i].is(" from join using ");
        if (is_source || tokens[i].is(" into table update ") ||
            (i == 0 && tokens[i].is(" copy insert lock replace truncate ")) ||
            (is_about_index && tokens[i].is(" on ")))
            add_tables(words, tokens.subspan(i + 1), is_source);
    }
    return words;
}

/// Follows the lists in `INSERT INTO t (a, password) VALUES (1, 'x'), (2, 'y')`.
class InsertedColumns {
public:
    /// Takes the next word, string or sign.
    void add(std::string_view part) {
        if (is_among(in_lower_case(part), " insert replace ; ")) {
            if (part == ";" || !is_insert_) *this = InsertedColumns();
            is_insert_ = part != ";";
        }
        if (part == "(" && ++depth_ == 1) {
            ++lists_;
            column_ = 0;
        }
        if (part == ")") --depth_;
        if (part == "," && depth_ == 1) ++column_;
        if (is_insert_ && lists_ == 1 && depth_ == 1 && names_secret(part)) secret_.insert(column_);
    }
    bool is_at_secret() const { return lists_ > 1 && depth_ > 0 && secret_.contains(column_); }

private:
    bool is_insert_ = false;
    int depth_ = 0;
    int lists_ = 0;
    int column_ = 0;
    std::set<int> secret_;
};

/// Returns the bytes that a string in quotes stands for.
std::string bytes_of_literal(std::string_view literal, Dialect dialect) {
    constexpr std::string_view escapes = "0bnrtZ";
    constexpr std::string_view meanings("\0\b\n\r\t\x1a", escapes.size());
    std::string bytes;
    for (std::size_t at = 1; at + 1 < literal.size(); ++at) {
        const char next = literal[at + 1];
        const bool is_escape =
            dialect == Dialect::Mysql && literal[at] == '\\' && next != '%' && next != '_';
        if (is_escape || literal[at] == literal.front()) ++at;
        const std::size_t escape = is_escape ? escapes.find(next) : escapes.npos;
        bytes += escape == escapes.npos ? literal[at] : meanings[escape];
    }
    return bytes;
}

/// `prefix` is the word before the string, in lower case.
std::string literal_text(std::string_view literal, std::string_view prefix, Dialect dialect) {
    if (!text_wording(literal).shown.starts_with('<') &&
        !(prefix == "_binary" && loses_blanks(literal)))
        return std::string(literal);
    // The escapes of PostgreSQL are not decoded.
    if (prefix == "e" && literal.contains('\\')) return "'<bytes>'";
    return "'" + bytes_text(bytes_of_literal(literal, dialect)) + "'";
}

/// Many clients put the values into the statement. This hides an inserted password, and keeps a
/// binary value from turning the whole statement into bytes.
Wording statement_text(std::string_view sql, Dialect dialect) {
    Wording text = text_wording(sql);
    if (sql.find_first_of("'\"") == sql.npos) return text;
    std::string readable;
    InsertedColumns columns;
    std::string prefix;
    std::size_t kept = 0;  // without white space
    for (std::string_view part; !sql.empty() && kept < 2 * longest_shown;
         sql.remove_prefix(part.size())) {
        const bool follows_e = part == "e" || part == "E";
        std::size_t size = enclosed_size(sql, dialect, follows_e);
        const bool is_quoted = sql[0] == '\'' || sql[0] == '"';
        // A doubled quote does not end the string.
        while (is_quoted && sql.substr(size).starts_with(sql[0]))
            size += enclosed_size(sql.substr(size), dialect, follows_e);
        const bool is_string = is_quoted && size > 2;
        while (is_part_of_word(sql[0]) && size < sql.size() && is_part_of_word(sql[size])) ++size;
        part = sql.substr(0, std::max<std::size_t>(size, 1));
        columns.add(part);
        const std::string words = !is_string               ? std::string(part)
                                  : columns.is_at_secret() ? "***"
                                                           : literal_text(part, prefix, dialect);
        readable += words;
        kept += on_one_line(words, 2 * longest_shown).size();
        if (part != " ") prefix = is_string ? "" : in_lower_case(part);
    }
    text.shown = text_wording(readable).shown;
    return text;
}

}  // namespace

Wire::Words SqlSession::words_of(std::string_view sql, const std::vector<Wording>& parameters) {
    constexpr std::size_t most_tokens = 5'000;
    std::vector<SqlToken> tokens;
    for_each_token(sql, dialect_, [&](SqlToken token) {
        tokens.push_back(std::move(token));
        return tokens.size() < most_tokens;
    });
    Wire::Words words{.text = statement_text(sql, dialect_),
                      .only_reads = tokens.size() < most_tokens};
    for (auto begin = tokens.begin(); begin != tokens.end();) {
        const auto end =
            std::find_if(begin, tokens.end(), [](const SqlToken& one) { return one.is(" ; "); });
        const SqlTokens statement(std::exchange(begin, end == tokens.end() ? end : end + 1), end);
        if (statement.empty()) continue;
        const auto has = [&](std::string_view keywords) {
            return std::ranges::any_of(statement, [&](auto& one) { return one.is(keywords); });
        };
        if (statement.front().is(" begin start ")) transaction_ = {.only_reads = true};
        const bool may_end = statement.front().is(" abort commit end rollback ") ||
                             (statement.front().is(" set ") && has(" autocommit "));
        const Wire::Words access = may_end ? transaction_ : access_of_statement(statement);
        add_access(words, access);
        add_access(transaction_, access);
        if (may_end && !has(" to ")) transaction_ = {.only_reads = true};
        if (may_end && has(" prepared ")) words.only_reads = false;
    }
    if (parameters.empty()) return words;
    // Which of the values is the password is not known.
    Secrecy secrecy = Secrecy::None;
    for (const SqlToken& one : tokens)
        secrecy =
            std::max(secrecy, one.is(" identified ") ? Secrecy::InGistToo : secrecy_of(one.text));
    Wording values = list_of(parameters);
    values.hide(secrecy);
    words.text += " [" + values + "]";
    return words;
}

std::size_t placeholders_in(std::string_view sql) {
    std::size_t count = 0;
    for_each_token(sql, Dialect::Mysql, [&](const SqlToken& token) {
        count += token.is(" ? ") ? 1 : 0;
        return true;
    });
    return count;
}

void SqlResults::describe(const std::vector<std::string>& columns) {
    secrecy_.clear();
    for (const std::string& name : columns) secrecy_.push_back(secrecy_of(name));
    std::vector<Secrecy>& earlier = earlier_secrecy_[columns.size()];
    earlier.resize(columns.size());
    for (std::size_t i = 0; i < columns.size(); ++i) earlier[i] = std::max(earlier[i], secrecy_[i]);
}

void SqlResults::add_row(std::string_view bytes, std::vector<Wording> values) {
    text_.add_to_hash(bytes);
    if (rows_++ > 0) return;
    const std::vector<Secrecy>& hides =
        secrecy_.size() == values.size() ? secrecy_ : earlier_secrecy_[values.size()];
    for (std::size_t i = 0; i < hides.size(); ++i) values[i].hide(hides[i]);
    first_row_ = list_of(values);
}

void SqlResults::end_result(const Wording& without_rows) {
    add(rows_ == 0   ? without_rows
        : rows_ == 1 ? first_row_
                     : first_row_ + fmt::format(" ({} rows)", rows_));
}

void SqlResults::add_error(std::string_view message) {
    add("ERROR: " + text_wording(message));
}

void SqlResults::add(const Wording& text) {
    constexpr std::size_t results_of_gist = 64;
    if (++results_ <= results_of_gist)
        text_ += (results_ == 1 ? "" : "; ") + text;
    else
        text_.show("; " + text);
    rows_ = 0;
    secrecy_.clear();
}

Wording SqlResults::take() {
    secrecy_.clear();
    results_ = 0;
    return std::exchange(text_, {});
}

}  // namespace lockstep::real
