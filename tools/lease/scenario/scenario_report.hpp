#pragma once

#include "support/text/text.hpp"
#include "tools/lease/page/drawing.hpp"
#include "tools/lease/scenario/scenario_sweep.hpp"

#include <string>
#include <vector>

/// Reports a sweep over a scenario.
namespace lockstep::lease {

std::string scenario_text(const ScenarioSweep& sweep, const text::Printing& how);
std::string scenario_page(const ScenarioSweep& sweep);
std::string scenario_csv(const ScenarioSweep& sweep);
std::string scenario_json(const ScenarioSweep& sweep, const std::string& version);

/// Plots the cost of a month. Without frequencies, plots interrupted holders, takeovers and the
/// time without work. Leaves out a plot that has no data.
std::vector<Drawing> scenario_drawings(const ScenarioSweep& sweep);

}  // namespace lockstep::lease
