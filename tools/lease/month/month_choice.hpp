#pragma once

#include "tools/lease/scenario/scenario_sweep.hpp"

#include <string>
#include <vector>

namespace lockstep::lease::month {

/// Sets RowMonth::is_chosen in at most one row of each series.
void choose_leases(SweepRuns& sweep);

/// Says which lease to use, and why not a cheaper one. The first line is the answer.
std::vector<std::string> month_answer(const SweepRuns& sweep);

/// Returns the lease that all series have chosen, if they agree.
std::optional<Duration> chosen_lease(const SweepRuns& sweep);

}  // namespace lockstep::lease::month
