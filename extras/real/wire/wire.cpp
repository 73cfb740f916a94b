#include "extras/real/wire/wire.hpp"

#include "core/base/format.hpp"
#include "support/text/text.hpp"

#include <cctype>

namespace lockstep::real {

void add_to_buffer(std::string& buffer, std::string_view bytes) {
    constexpr std::size_t largest_message = std::size_t{1} << 23;
    if (buffer.size() + bytes.size() > largest_message) throw Unreadable();
    buffer += bytes;
}

std::string on_one_line(std::string_view bytes, std::size_t longest) {
    std::string text;
    for (const char byte : bytes) {
        const bool is_space = std::isspace(static_cast<unsigned char>(byte)) != 0;
        if (!is_space || (!text.empty() && text.back() != ' ')) text += is_space ? ' ' : byte;
        if (text.size() > longest) break;
    }
    if (text.ends_with(' ')) text.pop_back();
    return shortened(text, longest);
}

std::string shown_value(std::string_view bytes) {
    constexpr std::size_t longest = 2'000;
    const std::string text = on_one_line(bytes, longest);
    return text::printable(text) == text ? text : fmt::format("<{} bytes>", bytes.size());
}

std::string shortened(const std::string& text, std::size_t most) {
    if (text.size() <= most) return text;
    std::size_t end = most - 3;
    const auto continues_character = [](char byte) { return (byte & 0xc0) == 0x80; };
    while (end > 0 && continues_character(text[end])) --end;
    return text.substr(0, end) + "...";
}

}  // namespace lockstep::real
