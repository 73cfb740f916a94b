#pragma once

#include <cstddef>
#include <string_view>

namespace lockstep {

/// Returns the length in bytes of the first character (RFC 3629, section 4). Returns 0 if the text
/// is empty or does not begin with valid UTF-8.
std::size_t utf8_length(std::string_view text);

/// True if the whole text is valid UTF-8.
bool is_utf8(std::string_view text);

}  // namespace lockstep
