#include "extras/real/episodes/labelled.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <sstream>
#include <utility>

namespace lockstep::real {

std::string labelled(std::string_view label, const std::string& text, std::size_t width) {
    constexpr std::size_t label_width = 11;
    std::string out;
    // A label that is too long for its column gets its own line.
    if (label.size() >= label_width && !text.empty())
        out = fmt::format("  {}\n", std::exchange(label, ""));
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line); label = "")
        out += fmt::format("  {:<{}}{}\n", label, label_width,
                           text::wrapped(text::printable(line), label_width + 2, width));
    return out;
}

std::string brief_details(const std::string& details) {
    std::string out = details;
    constexpr std::string_view check = "    > check\n    lockstep: check ok\n";
    for (std::size_t at = 0; (at = out.find(check, at)) != std::string::npos;)
        out.erase(at, check.size());
    return out;
}

std::size_t report_width(const text::Printing& printing) {
    constexpr std::size_t widest = 110;
    return printing.width == 0 ? widest : std::min(printing.width, widest);
}

}  // namespace lockstep::real
