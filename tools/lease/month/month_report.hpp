#pragma once

#include "tools/lease/page/drawing.hpp"
#include "tools/lease/scenario/sweep_view.hpp"

namespace lockstep::lease::month {

SweepView month_view(const ScenarioSweep& sweep);

/// The cost against the lease, split by its causes. Each series has its own plot.
std::vector<Drawing> month_drawings(const ScenarioSweep& sweep);

}  // namespace lockstep::lease::month
