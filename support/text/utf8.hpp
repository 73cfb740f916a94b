#pragma once

#include <cstddef>
#include <string_view>

namespace lockstep::text {

/// Returns the length in bytes of the first character (RFC 3629, section 4). Returns 0 if the text
/// is empty or does not begin with valid UTF-8.
std::size_t utf8_length(std::string_view text);

/// Returns the position of the first byte that is not valid UTF-8, or npos.
std::size_t first_stray_byte(std::string_view text);

inline bool is_utf8(std::string_view text) {
    return first_stray_byte(text) == std::string_view::npos;
}

}  // namespace lockstep::text
