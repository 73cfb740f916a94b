#include "extras/advisor/logs/series/table_rows.hpp"

#include "core/base/strings.hpp"
#include "extras/advisor/logs/series/table_lengths.hpp"
#include "extras/advisor/logs/series/table_times.hpp"
#include "support/input/words.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::logs::table {
namespace {

/// Returns where the first field of `text` ends, or std::nullopt if its quote is still open. As in
/// spreadsheets, quotes are plain text in a field that does not begin with one.
std::optional<std::size_t> end_of_field(std::string_view text, char separator) {
    if (!text.starts_with('"')) return std::min(text.find(separator), text.size());
    bool in_quotes = false;
    for (std::size_t at = 0; at < text.size(); ++at) {
        if (text[at] == '"') in_quotes = !in_quotes;
        if (text[at] == separator && !in_quotes) return at;
    }
    return in_quotes ? std::nullopt : std::optional(text.size());
}

/// Removes the quotes around a field. Within them, two quotes stand for one (RFC 4180).
std::string unquoted(std::string_view field) {
    if (field.size() < 2 || !field.starts_with('"') || !field.ends_with('"'))
        return std::string(field);
    field = input::trimmed(field.substr(1, field.size() - 2));
    std::string plain;
    for (; !field.empty(); field.remove_prefix(field.starts_with("\"\"") ? 2 : 1))
        plain += field.front();
    return plain;
}

/// Returns std::nullopt if a quote is still open.
std::optional<std::vector<std::string>> split_at(char separator, std::string_view text) {
    std::vector<std::string> fields;
    fields.reserve(static_cast<std::size_t>(std::ranges::count(text, separator)) + 1);
    for (;;) {
        drop_any(text, " ");
        const auto end = end_of_field(text, separator);
        if (!end) return std::nullopt;
        fields.push_back(unquoted(input::trimmed(text.substr(0, *end))));
        if (*end == text.size()) return fields;
        text.remove_prefix(*end + 1);
    }
}

std::string_view take_while(std::string_view& text, bool (*wanted)(char)) {
    const std::string_view front(text.begin(), std::ranges::find_if_not(text, wanted));
    text.remove_prefix(front.size());
    return front;
}

}  // namespace

std::optional<Row> RowSplitter::take(std::string_view text, std::uint64_t line) {
    if (open_since_ == 0) {
        open_since_ = line;
        text_ = text;
    } else {
        text_.append("\n").append(text);
        if (!text.contains('"')) return std::nullopt;
    }
    std::ranges::replace(text_, '\0', '?');  // messages quote the fields
    auto fields = split_at(separator_, text_);
    if (!fields) return std::nullopt;
    return Row{std::exchange(open_since_, 0), std::move(*fields)};
}

bool is_comment(std::string_view line) {
    line = input::trimmed(line);
    if (line.starts_with("```")) return true;
    if (!input::take(line, "#")) return false;
    const std::string_view field = line.substr(0, line.find_first_of(",;\t|"));
    if (is_one_of(field, "VALUE! N/A REF! DIV/0! NUM! NAME? WERT! NV BEZUG!")) return false;
    // "#ops,90s" is a row whose label begins with the mark.
    if (!field.empty() && field.size() < line.size() && !field.contains(' ') && !is_time(field)) {
        const auto row = RowSplitter(line[field.size()]).take(line, 1);
        const auto is_value = [](const std::string& one) {
            return is_time(one) || any_length(one);
        };
        if (row && std::any_of(row->fields.begin() + 1, row->fields.end(), is_value)) return false;
    }
    constexpr std::size_t longest_id = 7;  // a longer number is the time of a disabled row
    return field.size() == line.size() || field.size() > longest_id ||
           !std::ranges::all_of(field, input::is_digit);
}

std::string folded(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        const char c = text.front();
        const bool ascii = static_cast<unsigned char>(c) < 0x80;
        if (!ascii && (input::take(text, "\u00a0") || input::take(text, "\u202f") ||
                       input::take(text, "\u2009"))) {
            out += ' ';
        } else if (!ascii && input::take(text, "\u2019")) {
            out += '\'';
        } else if (!ascii && (input::take(text, "\u00b5") || input::take(text, "\u03bc"))) {
            out += 'u';  // micro
        } else if (!ascii && text.substr(0, 3) >= "\uff0c" && text.substr(0, 3) <= "\uff1a") {
            out += static_cast<char>(text[2] - '\x90' + '0');  // full-width digits and marks
            text.remove_prefix(3);
        } else {
            out += in_lower_case(c);
            text.remove_prefix(1);
        }
    }
    return std::string(input::trimmed(out));
}

bool is_one_of(std::string_view word, std::string_view list) {
    if (word.empty() || word.contains(' ')) return false;
    for (auto at = list.find(word); at != std::string_view::npos; at = list.find(word, at + 1)) {
        const std::size_t end = at + word.size();
        if ((at == 0 || list[at - 1] == ' ') && (end == list.size() || list[end] == ' '))
            return true;
    }
    return false;
}

std::string_view take_letters(std::string_view& text) {
    return take_while(text, [](char c) {
        return (c >= 'a' && c <= 'z') || static_cast<unsigned char>(c) >= 0x80;
    });
}

std::string_view take_digit_run(std::string_view& text) {
    return take_while(text, input::is_digit);
}

void drop_any(std::string_view& text, std::string_view characters) {
    text.remove_prefix(std::min(text.find_first_not_of(characters), text.size()));
}

}  // namespace lockstep::logs::table
