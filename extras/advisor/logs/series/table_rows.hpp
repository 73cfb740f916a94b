#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Reads tables as spreadsheets and dashboards export them.
namespace lockstep::logs::table {

/// The separator of a table that has only one column.
inline constexpr char no_separator = '\n';

struct Row {
    std::uint64_t line = 0;           ///< where the row begins
    std::vector<std::string> fields;  ///< without quotes and without blanks around them

    /// Returns an empty text if the row is too short.
    std::string_view operator[](std::size_t column) const {
        return column < fields.size() ? std::string_view(fields[column]) : std::string_view();
    }
};

/// Splits lines into fields. A field in quotes may continue over several lines.
class RowSplitter {
public:
    /// `separator` is a comma, a semicolon, a tab, '|' or no_separator.
    explicit RowSplitter(char separator) : separator_(separator) {}

    /// Returns the row that ends in this line, or std::nullopt if a quote is still open.
    std::optional<Row> take(std::string_view text, std::uint64_t line);
    /// The first line of the row with an open quote, or zero.
    std::uint64_t open_since() const { return open_since_; }

private:
    char separator_;
    std::string text_;
    std::uint64_t open_since_ = 0;
};

/// True for a Markdown fence, or if the line begins with '#', but not with a field such as "#",
/// "#123" or "#VALUE!", nor with a label such as "#ops" before a time or a length.
bool is_comment(std::string_view line);

/// Returns the text in lower case, with plain blanks and apostrophes in place of typographic ones.
std::string folded(std::string_view text);
/// True if `word` is in `list`, whose words are separated by blanks.
bool is_one_of(std::string_view word, std::string_view list);
/// Removes the letters at the front of a folded text, and returns them.
std::string_view take_letters(std::string_view& text);
/// Removes the digits at the front, and returns them.
std::string_view take_digit_run(std::string_view& text);
/// Removes all characters at the front that are in `characters`.
void drop_any(std::string_view& text, std::string_view characters);

}  // namespace lockstep::logs::table
