#pragma once

#include "lease/sweep.hpp"

#include <vector>

namespace lockstep::lease {

/// Returns settings to simulate beside the user's list (SweepPlan::unlisted). Their leases are:
/// - round numbers, from 2 s to more than the longest pause or outage
/// - for each kind of event, the shortest lease that survives it
///
/// A lease that is close to a listed one is left out. Renewal and deadline follow `choices`.
///
/// The result depends neither on costs nor on targets, so a stored report answers any question.
std::vector<Setting> unlisted_settings(const Choices& choices, const SweepPlan& plan);

}  // namespace lockstep::lease
