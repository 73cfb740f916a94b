#include "support/text/plot/plot_text.hpp"

#include "core/base/format.hpp"

#include <vector>

namespace lockstep::plot {
namespace {

bool continues(char c) {
    return (static_cast<unsigned char>(c) & 0xC0U) == 0x80U;
}

/// The width of a character in hundredths of the font size.
int width_of(char c) {
    if (continues(c)) return 0;
    if (std::string_view("ijl.,:;'|!").contains(c)) return 30;
    if (std::string_view("frt()/- I").contains(c)) return 40;
    if (std::string_view("mwMW%").contains(c)) return 90;
    return c >= 'A' && c <= 'Z' ? 70 : 59;
}

}  // namespace

double text_width(std::string_view text, double size) {
    int hundredths = 0;
    for (const char c : text) hundredths += width_of(c);
    return hundredths * size / 100;
}

std::string shortened(std::string_view text, std::size_t characters) {
    std::vector<std::size_t> starts;
    for (std::size_t i = 0; i < text.size(); ++i)
        if (!continues(text[i])) starts.push_back(i);
    if (starts.size() <= characters || characters < 3) return std::string(text);
    const std::size_t head = (characters - 1) / 2;
    const std::size_t tail = characters - 1 - head;
    return fmt::format("{}\u2026{}", text.substr(0, starts[head]),
                       text.substr(starts[starts.size() - tail]));
}

}  // namespace lockstep::plot
