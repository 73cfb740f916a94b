#pragma once

#include "tools/repro/explain/telling.hpp"

#include <cstdint>
#include <string>

/// Explains what kept a lock blocked, for a waiter or for the work under it.
namespace lockstep::repro {

/// Returns where a server or the answer to a release showed that the hold had ended.
Place known_end(const Telling& t, const HoldTale& hold);
/// Looks for a holder whose work is stalled, while its library keeps the lease alive.
void blame_hung_work(Telling& t, const HoldTale& hold);

/// How long a service waits before it frees a lock that its holder has not released.
struct Reserve {
    std::int64_t leases = 1;
    Duration lock_delay;
    Duration retry;  ///< how often waiting clients retry during `lock_delay`
};
Reserve reserve_of(const Telling& t);
/// Returns a sentence that says how long the service waits before it frees an unreleased lock. The
/// sentence starts with a space. Returns "" in the usual case: one TTL and no lock delay.
std::string reserve_text(const Telling& t, const Reserve& reserve);

/// Returns true if the hold lasted until `until` only because new leaders started its lease again,
/// although no renewal had arrived. It then also writes the cause.
bool blame_restarted_lease(Telling& t, const HoldTale& hold, Place until);

/// Explains a violation of workload.work_within.
void tell_missing_work(Telling& t);

}  // namespace lockstep::repro
