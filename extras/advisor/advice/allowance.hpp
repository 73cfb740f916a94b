#pragma once

#include "extras/advisor/model/sweep.hpp"

#include <cstdint>
#include <vector>

/// A log is not the whole truth. The allowance stands for the stops that it has not seen.
/// `script/bench lease` measures how good the advice is with these constants.
namespace lockstep::advisor {

/// A shorter log says too little about rare stops.
inline constexpr Duration telling_log = seconds(std::int64_t{28} * 86'400);

/// With little data, the answer lies near this lease.
inline constexpr Duration usual_lease = seconds(15);

/// Estimates how many leases expire per month because of pauses and outages that the user's logs do
/// not show. Figures::losses does not include these expiries. There are three assumptions:
/// - Every machine stalls now and then. Longer logs lower the assumed rate of such stalls.
/// - The longest event in a log will be exceeded. For a 60-day log, this happens every 60 days.
/// - If a histogram's last bucket has no upper bound, its events may be longer than they seem.
double unseen_losses(const lease::Setting& setting, const Sweep& sweep);
/// The same for any lock. The lists have the seconds from which a stop costs the lock, at equally
/// likely moments.
double unseen_losses(const std::vector<double>& of_pauses, const std::vector<double>& of_outages,
                     double lease_s, const Sweep& sweep);

/// Estimates the additional lease expiries if half of all pauses and outages last 25% longer than
/// the user's data says. `losses_with_margin` is the number of expiries if all of them last 25%
/// longer (see `stop_margin`).
double unseen_by_margin(double losses, double losses_with_margin);

}  // namespace lockstep::advisor
