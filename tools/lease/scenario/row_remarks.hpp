#pragma once

#include "tools/lease/scenario/scenario_sweep.hpp"

#include <string>
#include <vector>

namespace lockstep::lease {

/// Returns notes for the user about one row of the results. A note names a setting that affects the
/// result more than the lease does, or a server option that the real system needs for this lease.
std::vector<std::string> row_remarks(const ScenarioSweep& sweep, const LeaseRow& row);

}  // namespace lockstep::lease
