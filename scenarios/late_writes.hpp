#pragma once

#include "scenarios/resolve.hpp"

#include <cstdint>

/// Adds random faults that test fencing. Each stalls a holder between its check and its write,
/// until another worker has taken the lock and used the store. Ordinary random faults hardly ever
/// do that, because check and write happen in the same simulated instant.
///
/// These faults come last in the plan, and change none of the others. resolve() calls both
/// functions below. Call them yourself if you need to set `Resolved::recovery` in between.
namespace lockstep::scenario {

Resolved resolve_without_late_writes(const Scenario& scenario, std::uint64_t seed,
                                     const Vocabulary& words);
/// Does nothing if the scenario has no swarm, or is a repro.
void draw_late_writes(const Scenario& scenario, const Vocabulary& words, Resolved& run);

}  // namespace lockstep::scenario
