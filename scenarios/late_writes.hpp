#pragma once

#include "scenarios/resolve.hpp"

#include <cstdint>

/// Adds random faults that test fencing. Each stalls a holder between its check and its write,
/// until another worker has taken the lock and used the store. Ordinary random faults hardly ever
/// do that, because check and write happen in the same simulated instant.
///
/// These faults are appended to the plan, and do not change the other faults. Most callers use
/// resolve(), which calls both functions below. Call them separately only if you need to set
/// `Resolved::recovery` between the two calls.
namespace lockstep::scenario {

Resolved resolve_without_late_writes(const Scenario& scenario, std::uint64_t seed,
                                     const Vocabulary& words);
/// Appends the faults to `run.plan`. Does nothing for a repro, or a scenario without [swarm].
void draw_late_writes(const Scenario& scenario, const Vocabulary& words, Resolved& run);

}  // namespace lockstep::scenario
