#pragma once

#include "tools/lease/model/sweep.hpp"

#include <vector>

namespace lockstep::lease {

/// Returns settings to simulate beside the user's list (SweepPlan::unlisted). Their leases are:
/// - round numbers, from 2 s to more than the longest pause or outage
/// - for each kind of event, the shortest lease that survives it with a margin
///
/// A lease that is close to a listed one is left out. Renewal and deadline follow `choices`.
///
/// `outage_wanted` counts like an event. Otherwise the result depends neither on costs nor on
/// targets, so a stored report answers other questions, too.
std::vector<Setting> unlisted_settings(const Choices& choices, const SweepPlan& plan,
                                       Duration outage_wanted);

}  // namespace lockstep::lease
