#pragma once

#include "tools/lease/scenario/scenario_sweep.hpp"

namespace lockstep::lease::month {

/// Samples the incidents of each row in rounds, until its figures are within 10%, and chooses the
/// leases. The error says why a month cannot be priced.
Result<ScenarioSweep> sweep_month(const SweepRequest& request, const MonthQuestion& question);

}  // namespace lockstep::lease::month
