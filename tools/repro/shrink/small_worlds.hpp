#pragma once

#include "harness/run.hpp"
#include "tools/repro/explain/explanation.hpp"

#include <vector>

/// Each run of a fleet is dear, but its failure concerns only a few workers.
namespace lockstep::repro {

bool is_crowded(const scenario::Scenario& scenario);

/// Returns copies of `pinned` with only the workers, locks and faults of the story, and then some
/// with a little more. Each worker gets a client of its own. `told` is the story of `logged`.
std::vector<scenario::Scenario> small_worlds(const scenario::Scenario& pinned,
                                             const harness::Outcome& logged,
                                             const Explanation& told);

}  // namespace lockstep::repro
