#pragma once

#include "tools/lease/scenario/scenario_sweep.hpp"

#include <string>
#include <vector>

namespace lockstep::lease {

/// Returns remarks for this row. They name settings that affect the result more than the lease
/// does, and any configuration that the real system needs to grant this lease.
std::vector<std::string> row_remarks(const ScenarioSweep& sweep, const LeaseRow& row);

}  // namespace lockstep::lease
