#pragma once

#include "core/base/time.hpp"
#include "extras/advisor/model/sweep.hpp"
#include "support/text/plot/plot_text.hpp"

#include <string>

/// Text in pages and plots.
namespace lockstep::advisor {

/// Formats a length in seconds with four digits, without the unit.
std::string length_text(Duration d);
/// Formats a length of time in hours or days: "25.8 h", "90 days".
std::string long_span(Duration d);
/// Formats an interval: "27.0 to 35.0", or "over 27.0" if it has no upper bound.
std::string interval_text(const lease::Interval& interval);

}  // namespace lockstep::advisor
