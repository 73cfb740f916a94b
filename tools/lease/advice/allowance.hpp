#pragma once

#include "tools/lease/model/sweep.hpp"

#include <cstdint>
#include <vector>

/// A log is not the whole truth. The allowance stands for the stops that it has not seen.
/// `script/bench lease` measures how good the advice is with these constants.
namespace lockstep::lease {

/// A shorter log says too little about rare stops.
inline constexpr Duration telling_log = seconds(std::int64_t{28} * 86'400);

/// With little data, the answer lies near this lease.
inline constexpr Duration usual_lease = seconds(15);

/// Estimates the expiries a month that the data does not show, so that Figures::losses lacks them.
/// They have three sources:
/// - rare stops that any machine has. They count less as the shortest log grows.
/// - for each log, one stop that is longer than its longest, in the time that the log covers.
/// - the values in the open bucket of a histogram, whose lengths are unknown.
double unseen_losses(const Setting& setting, const Sweep& sweep);
/// The same for any lock. The lists have the seconds from which a stop costs the lock, at equally
/// likely moments.
double unseen_losses(const std::vector<double>& of_pauses, const std::vector<double>& of_outages,
                     double lease_s, const Sweep& sweep);

/// Estimates the extra expiries if half of the stops are 25% longer than the inputs say.
/// `losses_with_margin` is the number of expiries if all stops are 25% longer (`stop_margin`).
double unseen_by_margin(double losses, double losses_with_margin);

}  // namespace lockstep::lease
