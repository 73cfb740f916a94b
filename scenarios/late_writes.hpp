#pragma once

#include "scenarios/resolve.hpp"

#include <cstdint>

/// The faults of a swarm that put fencing to the test. Each stalls a holder between its check and
/// its write for so long that another worker gets the lock and uses the store. Independent draws
/// hardly ever do that, because check and write happen in the same simulated instant.
///
/// These faults come last in the plan, and change none of the others. resolve() takes both of the
/// steps below. A caller takes them apart to set `Resolved::recovery` in between.
namespace lockstep::scenario {

Resolved resolve_without_late_writes(const Scenario& scenario, std::uint64_t seed,
                                     const Vocabulary& words);
/// Does nothing if the scenario has no swarm, or is a repro.
void draw_late_writes(const Scenario& scenario, const Vocabulary& words, Resolved& run);

}  // namespace lockstep::scenario
