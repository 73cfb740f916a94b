#include "support/text/json_writer.hpp"

#include "core/base/format.hpp"

#include <cstddef>

namespace lockstep::history {

std::string quoted(std::string_view text) {
    std::string out = "\"";
    for (std::size_t i = 0; i < text.size(); ++i) {
        const auto byte = static_cast<unsigned char>(text[i]);
        // JSON requires escapes only for control characters below U+0020. Terminals also obey those
        // from U+0080 to U+009F.
        const bool second_controls =
            byte == 0xc2 && i + 1 < text.size() && static_cast<unsigned char>(text[i + 1]) < 0xa0;
        if (byte == '"' || byte == '\\') {
            out += '\\';
            out += text[i];
        } else if (byte < 0x20 || byte == 0x7f) {
            out += fmt::format("\\u{:04x}", byte);
        } else if (second_controls) {
            out += fmt::format("\\u{:04x}", static_cast<unsigned char>(text[++i]));
        } else {
            out += text[i];
        }
    }
    return out + "\"";
}

}  // namespace lockstep::history
