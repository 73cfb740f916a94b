#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

/// Converts the encodings that Windows programs write to UTF-8. A static program cannot load the
/// converters of iconv.
namespace lockstep::data {

struct Encoding {
    std::size_t unit = 1;  ///< bytes: 1 for UTF-8, 2 for UTF-16, 4 for UTF-32
    bool big_endian = false;
};

/// Goes by the byte order mark, or else by the zero bytes between ASCII characters.
Encoding encoding_of(std::string_view beginning);

/// Appends UTF-16 or UTF-32 to `out` as UTF-8. Invalid characters become U+FFFD. Returns the number
/// of bytes used, which leaves out an incomplete character at the end.
std::size_t append_converted(std::string& out, std::string_view bytes, Encoding encoding);

void append_utf8(std::string& out, std::uint32_t code_point);

/// Keeps valid UTF-8, and converts all other bytes from Windows-1252.
std::string from_windows_1252(std::string_view text);

}  // namespace lockstep::data
