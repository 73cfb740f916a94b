#pragma once

#include "lease/sweep.hpp"

#include <vector>

namespace lockstep::lease {

/// Returns settings for SweepPlan::unlisted. Their leases are round numbers, from 2 s to beyond the
/// longest pause or outage, and the shortest lease that survives each kind of event. Leases close
/// to those of the plan are left out. The other times follow `choices`.
///
/// The result depends neither on costs nor on targets, so a stored report answers any question.
std::vector<Setting> unlisted_settings(const Choices& choices, const SweepPlan& plan);

}  // namespace lockstep::lease
