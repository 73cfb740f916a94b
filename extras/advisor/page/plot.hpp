#pragma once

#include "extras/advisor/advice/report.hpp"
#include "tools/lease/page/drawing.hpp"

#include <optional>
#include <string>
#include <vector>

namespace lockstep::advisor {

/// Returns all plots that make sense for the sweep, in the order of the page.
std::vector<lease::Drawing> drawings(const Sweep& sweep, const Conclusions& conclusions);

/// These plots have the swept parameter on the x axis. If two were swept and one is the lease, they
/// use the lease.
lease::Drawing losses_drawing(const Sweep& sweep, const Conclusions& conclusions);
lease::Drawing takeover_drawing(const Sweep& sweep, const Conclusions& conclusions);
/// Plots losses against takeover times.
lease::Drawing front_drawing(const Sweep& sweep, const Conclusions& conclusions);
/// The same with the defaults of known systems. No other plot shows them.
lease::Drawing defaults_drawing(const Sweep& sweep, const Conclusions& conclusions);
/// Plots how long the stops or outages of a log were. Returns std::nullopt if they were not
/// measured.
std::optional<lease::Drawing> lengths_drawing(const Sweep& sweep, const Conclusions& conclusions,
                                              const std::string& input);
/// Shows one figure over the two parameters that were swept.
lease::Drawing map_drawing(const Sweep& sweep, const Conclusions& conclusions,
                           const std::string& metric);

}  // namespace lockstep::advisor
