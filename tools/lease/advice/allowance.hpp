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

/// Estimates monthly expiries from stops (pauses and outages) that the user's logs do not show.
/// Figures::losses does not include these expiries. They have three sources:
/// - rare stops that any machine has. The longer the user has measured, the fewer are assumed.
/// - a stop that is longer than any in a log. For a log of 60 days, one is assumed every 60 days.
/// - the stops in a histogram's last bucket, if that bucket has no upper bound.
double unseen_losses(const Setting& setting, const Sweep& sweep);
/// The same for any lock. The lists have the seconds from which a stop costs the lock, at equally
/// likely moments.
double unseen_losses(const std::vector<double>& of_pauses, const std::vector<double>& of_outages,
                     double lease_s, const Sweep& sweep);

/// Estimates the extra expiries if half of the stops are 25% longer than the inputs say.
/// `losses_with_margin` is the number of expiries if all stops are 25% longer (`stop_margin`).
double unseen_by_margin(double losses, double losses_with_margin);

}  // namespace lockstep::lease
