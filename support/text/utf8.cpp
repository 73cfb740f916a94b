#include "support/text/utf8.hpp"

#include <cstdint>
#include <cstring>

namespace lockstep::text {

std::size_t utf8_length(std::string_view text) {
    const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
    if (text.empty()) return 0;
    const unsigned lead = byte(0);
    if (lead < 0x80) return 1;
    const std::size_t length = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
    if (lead < 0xc2 || lead > 0xf4 || text.size() < length) return 0;
    for (std::size_t i = 1; i < length; ++i)
        if ((byte(i) & 0xc0) != 0x80) return 0;
    const unsigned next = byte(1);
    const bool overlong = (lead == 0xe0 && next < 0xa0) || (lead == 0xf0 && next < 0x90);
    const bool surrogate = lead == 0xed && next > 0x9f;
    const bool too_high = lead == 0xf4 && next > 0x8f;
    return overlong || surrogate || too_high ? 0 : length;
}

std::size_t first_stray_byte(std::string_view text) {
    for (std::size_t at = 0; at < text.size();) {
        // Every line of a log comes here, so ASCII is passed 8 bytes at a time.
        if (std::uint64_t word = 0; text.size() - at >= sizeof word) {
            std::memcpy(&word, text.data() + at, sizeof word);
            if ((word & 0x8080'8080'8080'8080) == 0) {
                at += sizeof word;
                continue;
            }
        }
        const std::size_t length = (text[at] & 0x80) == 0 ? 1 : utf8_length(text.substr(at));
        if (length == 0) return at;
        at += length;
    }
    return std::string_view::npos;
}

}  // namespace lockstep::text
