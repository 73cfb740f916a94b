#pragma once

#include "extras/advisor/model/sweep.hpp"

#include <cstdint>

/// While a sync of its disk stalls, the service answers nobody. So a long sync in a log is one
/// outage of its length. It says nothing about the other syncs.
namespace lockstep::advisor {

/// Longer syncs are stalls. etcd and ZooKeeper warn from this length.
inline constexpr Duration longest_usual_sync = seconds(1);
/// The time that a histogram of syncs is assumed to cover, if it does not say.
inline constexpr Duration assumed_disk_log = seconds(std::int64_t{30} * 86'400);

std::uint64_t count_stalls(const logs::Series& syncs);

/// Returns only the stalls of the series, or only its other syncs.
logs::Series part_of_syncs(const logs::Series& syncs, bool stalls);

/// Returns the world with the stalls of Conditions::disk moved to Conditions::disk_stalls.
Conditions with_disk_stalls(Conditions world);

}  // namespace lockstep::advisor
