#include "extras/advisor/advice/plot_text.hpp"

#include "core/base/format.hpp"
#include "extras/advisor/advice/report.hpp"

#include <cmath>

namespace lockstep::advisor {

std::string length_text(Duration d) {
    const double in_s = static_cast<double>(d.ns) / 1e9;
    return in_s < 1'000 ? fmt::format("{:.4g}", in_s) : fmt::format("{:.0f}", in_s);
}

std::string long_span(Duration d) {
    const double hours = static_cast<double>(d.ns) / 3'600e9;
    return hours < 48 ? fmt::format("{:.3g} h", hours) : fmt::format("{:.4g} days", hours / 24);
}

std::string interval_text(const lease::Interval& interval) {
    if (!std::isfinite(interval.high))
        return fmt::format("over {}", lease::number_text(interval.low));
    const std::string low = lease::number_text(interval.low);
    const std::string high = lease::number_text(interval.high);
    return low == high ? low : fmt::format("{} to {}", low, high);
}

}  // namespace lockstep::advisor
