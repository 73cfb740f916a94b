#pragma once

#include <optional>
#include <string>
#include <string_view>

/// Lockstep reads only UTF-8. These messages refuse other text. Each ends with a command that
/// writes a converted copy, so append nothing to them.
namespace lockstep::text {

/// Where a text comes from.
struct TextOrigin {
    std::string path;  ///< "stdin" or empty: the text has no file
    bool gzipped = false;
};

/// Returns a message if a file that begins with these bytes is in UTF-16 or UTF-32.
std::optional<std::string> refuse_wide_file(std::string_view beginning, const TextOrigin& origin);
/// Returns a message if a later line of a file is in UTF-16, as after PowerShell's `>>`.
std::optional<std::string> refuse_wide_line(std::string_view line, const TextOrigin& origin);
/// The message for a line that is not UTF-8. Its bytes do not show which code page it is in.
std::string line_is_not_utf8(const TextOrigin& origin);

}  // namespace lockstep::text
