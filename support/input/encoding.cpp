#include "support/input/encoding.hpp"

#include "support/text/utf8.hpp"

#include <algorithm>

namespace lockstep::data {
namespace {

std::uint32_t code_unit_at(std::string_view bytes, std::size_t at, Encoding encoding) {
    std::uint32_t value = 0;
    for (std::size_t i = 0; i < encoding.unit; ++i) {
        const std::size_t place = encoding.big_endian ? i : encoding.unit - 1 - i;
        value = value << 8 | static_cast<unsigned char>(bytes[at + place]);
    }
    return value;
}

bool begins_like(std::string_view beginning, Encoding encoding) {
    const std::size_t units = std::min<std::size_t>(beginning.size() / encoding.unit, 256);
    if (units > 0 && code_unit_at(beginning, 0, encoding) == 0xfeff) return true;
    std::size_t ascii = 0;
    for (std::size_t i = 0; i < units; ++i) {
        const std::uint32_t code = code_unit_at(beginning, i * encoding.unit, encoding);
        if (code < '\t') return false;
        if (code < 0x7f) ++ascii;
    }
    return units >= 3 && ascii > units / 2;
}

}  // namespace

Encoding encoding_of(std::string_view beginning) {
    for (const Encoding encoding : {Encoding{4, false}, {4, true}, {2, false}, {2, true}})
        if (begins_like(beginning, encoding)) return encoding;
    return {};
}

std::size_t append_converted(std::string& out, std::string_view bytes, Encoding encoding) {
    std::size_t at = 0;
    for (; at + encoding.unit <= bytes.size(); at += encoding.unit) {
        std::uint32_t code = code_unit_at(bytes, at, encoding);
        if (encoding.unit == 2 && code >= 0xd800 && code < 0xdc00) {
            if (at + 4 > bytes.size()) break;
            const std::uint32_t low = code_unit_at(bytes, at + 2, encoding);
            if (low >= 0xdc00 && low < 0xe000) {
                code = 0x10000 + ((code - 0xd800) << 10) + (low - 0xdc00);
                at += 2;
            }
        }
        const bool valid = code < 0xd800 || (code >= 0xe000 && code <= 0x10ffff);
        append_utf8(out, valid ? code : 0xfffd);
    }
    return at;
}

void append_utf8(std::string& out, std::uint32_t code_point) {
    const auto byte = [&](std::uint32_t b) { out += static_cast<char>(b); };
    if (code_point < 0x80) return byte(code_point);
    if (code_point < 0x800) {
        byte(0xc0 | code_point >> 6);
    } else {
        if (code_point < 0x10000) {
            byte(0xe0 | code_point >> 12);
        } else {
            byte(0xf0 | code_point >> 18);
            byte(0x80 | (code_point >> 12 & 0x3f));
        }
        byte(0x80 | (code_point >> 6 & 0x3f));
    }
    byte(0x80 | (code_point & 0x3f));
}

std::string from_windows_1252(std::string_view text) {
    // The bytes 0x80 to 0x9f. All others equal their code points.
    constexpr std::u16string_view special =
        u"€\ufffd‚ƒ„…†‡ˆ‰Š‹Œ\ufffdŽ\ufffd\ufffd‘’“”•–—˜™š›œ\ufffdžŸ";
    static_assert(special.size() == 32);
    std::string out;
    while (!text.empty()) {
        const auto byte = static_cast<unsigned char>(text.front());
        const std::size_t valid = byte < 0x80 ? 1 : utf8_length(text);
        if (valid > 0)
            out += text.substr(0, valid);
        else
            append_utf8(out, byte < 0xa0 ? special[byte - 0x80U] : char16_t{byte});
        text.remove_prefix(std::max<std::size_t>(valid, 1));
    }
    return out;
}

}  // namespace lockstep::data
