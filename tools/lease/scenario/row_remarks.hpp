#pragma once

#include "tools/lease/scenario/scenario_sweep.hpp"

#include <string>
#include <vector>

namespace lockstep::lease {

/// Returns a sentence for each setting that matters more for this row than its lease does, and for
/// what the real system needs before it grants this lease.
std::vector<std::string> row_remarks(const ScenarioSweep& sweep, const LeaseRow& row);

}  // namespace lockstep::lease
