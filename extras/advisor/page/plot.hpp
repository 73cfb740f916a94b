#pragma once

#include "extras/advisor/advice/report.hpp"
#include "tools/lease/page/drawing.hpp"

#include <optional>
#include <string>
#include <vector>

namespace lockstep::lease {

/// Returns all plots that make sense for the sweep, in the order of the page.
std::vector<Drawing> drawings(const Sweep& sweep, const Conclusions& conclusions);

/// These plots have the swept parameter on the x axis. If two were swept and one is the lease, they
/// use the lease.
Drawing losses_drawing(const Sweep& sweep, const Conclusions& conclusions);
Drawing takeover_drawing(const Sweep& sweep, const Conclusions& conclusions);
/// Plots losses against takeover times.
Drawing front_drawing(const Sweep& sweep, const Conclusions& conclusions);
/// The same with the defaults of known systems. No other plot shows them.
Drawing defaults_drawing(const Sweep& sweep, const Conclusions& conclusions);
/// Plots how long the stops or outages of a log were. Returns std::nullopt if they were not
/// measured.
std::optional<Drawing> lengths_drawing(const Sweep& sweep, const Conclusions& conclusions,
                                       const std::string& input);
/// Shows one figure over the two parameters that were swept.
Drawing map_drawing(const Sweep& sweep, const Conclusions& conclusions, const std::string& metric);

}  // namespace lockstep::lease
