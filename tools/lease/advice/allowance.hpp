#pragma once

#include "tools/lease/model/sweep.hpp"

#include <cstdint>

/// A log is not the whole truth. The allowance stands for the stops that it has not seen.
/// `script/bench lease` measures how good the advice is with these constants.
namespace lockstep::lease {

/// A shorter log says too little about rare stops.
inline constexpr Duration telling_log = seconds(std::int64_t{28} * 86'400);

/// With little data, the answer lies between these leases.
inline constexpr Duration shortest_usual_lease = seconds(10);
inline constexpr Duration usual_lease = seconds(15);
/// A lease of 15 s survives a stop of this length, even with Kubernetes' deadline of 10 s.
inline constexpr Duration harmless_stop = seconds(8);

/// True if the log covers less than a day, and has events that would decide the lease: crashes,
/// deploys, or stops that the usual lease may not survive. They may be one incident, so they give
/// no rate.
bool may_be_one_incident(const Input& input);

/// Returns the losses a month to allow for, beyond Figures::losses. They are the sum of:
/// - rare stops that any machine has. They count less as the shortest log grows.
/// - for each log, one stop that is longer than its longest, in the time that the log covers.
/// - the values in the open bucket of a histogram, whose lengths are unknown.
///
/// With `at_least`, returns what it would be if each log were so long, without a longer stop.
double unseen_losses(const Setting& setting, const Sweep& sweep, Duration at_least = {});

}  // namespace lockstep::lease
