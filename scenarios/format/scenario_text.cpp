#include "scenarios/format/scenario_text.hpp"

#include "core/base/format.hpp"
#include "support/text/utf8.hpp"

#include <algorithm>
#include <cstdint>
#include <string>

namespace lockstep::scenario {
namespace {

std::uint8_t byte_at(std::string_view text, std::size_t i) {
    return static_cast<std::uint8_t>(text[i]);
}

int line_of(std::string_view text, std::size_t at) {
    const auto end = text.begin() + static_cast<std::ptrdiff_t>(at);
    return 1 + static_cast<int>(std::count(text.begin(), end, '\n'));
}

Result<void> refuse_bytes(std::string_view text) {
    for (std::size_t i = 0; i < text.size();) {
        const std::uint8_t byte = byte_at(text, i);
        const bool line_end = byte == '\n' || (byte == '\r' && text.substr(i + 1, 1) == "\n");
        if ((byte < 0x20 && byte != '\t' && !line_end) || byte == 0x7f)
            return Error{fmt::format("found control character 0x{:02x}; expected plain text", byte),
                         {},
                         line_of(text, i)};
        const std::size_t length = text::utf8_length(text.substr(i));
        if (length == 0)
            return Error{fmt::format("byte 0x{:02x} is not valid UTF-8; expected UTF-8 text", byte),
                         {},
                         line_of(text, i)};
        i += length;
    }
    return {};
}

/// Returns the position after the string that begins at `i`. If the string has no end, returns the
/// end of the line or text.
std::size_t after_string(std::string_view text, std::size_t i) {
    const char quote = text[i];
    const std::string triple(3, quote);
    const bool multi_line = text.substr(i, 3) == triple;
    i += multi_line ? 3 : 1;
    while (i < text.size()) {
        if (text[i] == '\\' && quote == '"') {
            i += 2;
        } else if (multi_line) {
            if (text.substr(i, 3) == triple) return i + 3;
            ++i;
        } else {
            if (text[i] == quote) return i + 1;
            if (text[i] == '\n') return i;
            ++i;
        }
    }
    return text.size();
}

Result<void> refuse_nesting(std::string_view text) {
    int depth = 0;
    int parts = 0;
    // toml11 needs time in proportion to the square of these numbers.
    constexpr int most_values = 16'384;
    constexpr int most_in_line = 4'096;
    int values = 0;
    int before_line = 0;
    for (std::size_t i = 0; i < text.size();) {
        const char c = text[i];
        if (c == '"' || c == '\'') {
            i = after_string(text, i);
            continue;
        }
        if (c == '#') {
            i = std::min(text.find('\n', i), text.size());
            continue;
        }
        if (c == '[' || c == '{') ++depth;
        if ((c == ']' || c == '}') && depth > 0) --depth;
        if (c == '.') ++parts;
        if (c == '=' || c == ',' || c == '\n' || c == '[' || c == '{') parts = 0;
        if (c == '=' || c == ',' || c == '[') ++values;
        if (c == '\n') before_line = values;
        if (values > most_values || values - before_line > most_in_line)
            return Error{
                fmt::format("too many keys and list items; expected at most {}, and {} in one line",
                            most_values, most_in_line),
                {},
                line_of(text, i)};
        if (depth > deepest_nesting || parts > deepest_nesting)
            return Error{
                fmt::format("nested deeper than {} levels", deepest_nesting), {}, line_of(text, i)};
        ++i;
    }
    return {};
}

}  // namespace

Result<void> refuse_text(std::string_view text) {
    if (text.size() > largest_file)
        return Error{fmt::format("found {} bytes; expected at most {}", text.size(), largest_file),
                     {}};
    if (auto checked = refuse_bytes(text); !checked) return checked;
    return refuse_nesting(text);
}

}  // namespace lockstep::scenario
