#pragma once

#include "scenarios/format/resolve.hpp"

#include <cstdint>

/// Adds random faults that test fencing. Each fault stalls a holder after it has checked its lock
/// but before its write arrives. Meanwhile another worker takes the lock and uses the store.
/// Ordinary random faults rarely hit this gap, because it takes no simulated time.
///
/// These faults are appended to the plan, and do not change the other faults. Most callers use
/// resolve(), which calls both functions below. Call them separately only if you need to set
/// `Resolved::recovery` between the two calls.
namespace lockstep::scenario {

Resolved resolve_without_late_writes(const Scenario& scenario, std::uint64_t seed,
                                     const Vocabulary& words);
/// Appends faults that stall a holder's write to `run.plan`. Does nothing if the scenario is a
/// repro file, or has no random faults ([swarm]).
void draw_late_writes(const Scenario& scenario, const Vocabulary& words, Resolved& run);

}  // namespace lockstep::scenario
