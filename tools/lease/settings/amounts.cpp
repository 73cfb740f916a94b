#include "tools/lease/settings/amounts.hpp"

#include "core/base/format.hpp"

#include <algorithm>
#include <cmath>

namespace lockstep::lease {

std::string number_text(double value) {
    if (std::isinf(value)) return "?";
    if (value == 0) return "0";
    if (value >= 100) return fmt::format("{:.0f}", value);
    if (value >= 10) return fmt::format("{:.1f}", value);
    if (value >= 1) return fmt::format("{:.2f}", value);
    if (value >= 1e-4) return fmt::format("{:.2g}", value);
    return fmt::format("{:.{}f}", value,
                       std::clamp(1 - static_cast<int>(std::floor(std::log10(value))), 0, 12));
}

std::string cost_text(double seconds) {
    if (seconds < 100) return fmt::format("{:.3g} s", std::round(seconds * 1'000) / 1'000);
    if (seconds < 3'600) return fmt::format("{:.3g} min", seconds / 60);
    if (seconds < 100 * 3'600) return fmt::format("{:.3g} h", seconds / 3'600);
    return number_text(seconds / 86'400) + " days";
}

std::string survived_text(double seconds) {
    const double steps = seconds < 1 ? 100 : seconds < 100 ? 10 : 1;
    return fmt::format("{:.10g} s", std::floor(seconds * steps + 1e-6) / steps);
}

}  // namespace lockstep::lease
