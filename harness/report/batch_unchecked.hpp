#pragma once

#include "harness/report/batch.hpp"

#include <string>
#include <vector>

/// Names the demands that a batch had too few runs to check. They do not change the exit code.
namespace lockstep::harness {

/// "LOCK-1 is judged in 95% of runs"
std::string share_demand(properties::PropertyId id, Ppm share);

/// Returns the demands of the scenario that Tally::doubts leaves out, grouped by the reason.
std::vector<std::string> unchecked_demands(const Tally& tally);
/// The same for the demands on all scenarios together, which batch_doubts() leaves out.
std::vector<std::string> unchecked_together(const Batch& batch);

/// Returns lines for a terminal. Returns "" for a shard, because `merge` checks its demands.
std::string unchecked_text(const Batch& batch, const Printing& how);

}  // namespace lockstep::harness
