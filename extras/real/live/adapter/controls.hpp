#pragma once

#include "extras/real/engine/setup.hpp"
#include "extras/real/live/adapter/schedule.hpp"

namespace lockstep::real::live {

/// Finds out whether the failures need their faults, and whether they need clients that differ.
/// Runs further trials for that, and changes only the causes in the results.
void run_controls(const Plan& plan, const Setup& setup, Results& results);

}  // namespace lockstep::real::live
