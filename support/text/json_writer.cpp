#include "support/text/json_writer.hpp"

#include "core/base/format.hpp"
#include "support/text/utf8.hpp"

#include <cstddef>

namespace lockstep::text {

std::string quoted(std::string_view text) {
    std::string out = "\"";
    for (std::size_t i = 0; i < text.size(); ++i) {
        const auto byte = static_cast<unsigned char>(text[i]);
        // JSON requires escapes only for control characters below U+0020. Terminals also obey those
        // from U+0080 to U+009F.
        const bool second_controls =
            byte == 0xc2 && i + 1 < text.size() && (text[i + 1] & 0xe0) == 0x80;
        if (byte == '"' || byte == '\\') {
            out += '\\';
            out += text[i];
        } else if (byte < 0x20 || byte == 0x7f) {
            out += fmt::format("\\u{:04x}", byte);
        } else if (second_controls) {
            out += fmt::format("\\u{:04x}", static_cast<unsigned char>(text[++i]));
        } else if (byte < 0x80) {
            out += text[i];
        } else if (const std::size_t length = utf8_length(text.substr(i)); length > 0) {
            out += text.substr(i, length);
            i += length - 1;
        } else {
            out += fmt::format("\\\\x{:02x}", byte);
        }
    }
    return out + "\"";
}

}  // namespace lockstep::text
