#include "support/text/stray_bytes.hpp"

#include "support/text/utf8.hpp"

#include <algorithm>
#include <optional>

namespace lockstep::text {
namespace {

constexpr std::size_t escape_length = 4;

std::string escape_of(unsigned char byte) {
    return {'\xf4', '\x8f', static_cast<char>(0xb8 | byte >> 6), static_cast<char>(byte & 0xbf)};
}

/// Returns the byte whose escape begins the text.
std::optional<char> escaped_byte(std::string_view text) {
    if (text.size() < escape_length) return std::nullopt;
    const auto byte = static_cast<unsigned char>(0x80 | (text[2] & 1) << 6 | text[3]);
    return text.starts_with(escape_of(byte)) ? std::optional(static_cast<char>(byte))
                                             : std::nullopt;
}

}  // namespace

std::string escape_stray_bytes(std::string_view bytes) {
    std::string out;
    while (!bytes.empty()) {
        // A character that looks like an escape is escaped byte by byte.
        const std::size_t length = escaped_byte(bytes) ? 0 : utf8_length(bytes);
        if (length == 0) out += escape_of(static_cast<unsigned char>(bytes[0]));
        out += bytes.substr(0, length);
        bytes.remove_prefix(std::max<std::size_t>(length, 1));
    }
    return out;
}

std::string restore_stray_bytes(std::string_view text) {
    std::string out;
    while (!text.empty()) {
        const auto byte = escaped_byte(text);
        out += byte.value_or(text[0]);
        text.remove_prefix(byte ? escape_length : 1);
    }
    return out;
}

}  // namespace lockstep::text
