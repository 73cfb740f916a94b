#pragma once

#include "extras/advisor/advice/report.hpp"
#include "tools/lease/page/drawing.hpp"

#include <string>
#include <vector>

namespace lockstep::advisor {

/// Returns the report as one standalone HTML page: answer, plots, tables, inputs, and the command
/// that reproduces the report.
std::string sweep_page(const Sweep& sweep, const Conclusions& conclusions);

/// Returns the plots that make sense for this sweep.
std::vector<lease::Plot> plots(const Sweep& sweep, const Conclusions& conclusions);

}  // namespace lockstep::advisor
