#pragma once

#include "harness/explore/explore.hpp"
#include "harness/verdict/tally.hpp"
#include "scenarios/format/scenario.hpp"
#include "tools/repro/fingerprint.hpp"

#include <functional>
#include <vector>

namespace lockstep::repro {

/// A failing run of an exploration. Refers to both, which must outlive it.
struct FailedRun {
    const scenario::Scenario* scenario = nullptr;
    const harness::Failure* failure = nullptr;
};

/// Finds out why runs failed: returns the fingerprints of the unexpected violations of each run,
/// with their causes and in order of time. If a run crashed or got stuck, returns the fingerprint
/// of that, and then those of its violations without causes.
///
/// Runs the other seeds again, in `jobs` worker processes. The list of a run is empty if it did not
/// fail again, or if SIGINT or SIGTERM came first. Its fingerprints have no causes if the
/// `budget` of wall time (zero: no limit) was used up, or if the search crashed or hung.
std::vector<std::vector<Fingerprint>> examine(
    const std::vector<FailedRun>& runs, unsigned jobs,
    const std::function<void(const harness::ExploreProgress&)>& on_progress = {},
    std::chrono::milliseconds budget = {});

}  // namespace lockstep::repro
