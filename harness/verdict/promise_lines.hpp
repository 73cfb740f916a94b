#pragma once

#include "harness/verdict/result_lines.hpp"

#include <span>
#include <string>
#include <vector>

/// The words in which the gate's verdict and JUnit give the result of a promise.
namespace lockstep::harness {

struct PromiseLine {
    properties::PromiseId id = {};
    PromiseResult result = PromiseResult::NotExercised;
    bool has_failed = false;  ///< broken, although no scenario intends that
    std::string text;         ///< "in 120 runs; fencing had to act in 46"
};

/// "held", "broken", "excused" or "not tested"
const char* word_for(PromiseResult result);

/// Returns a line for "mutual exclusion under fencing" and one for "no lost grant". If no run has
/// checked fencing, adds plain mutual exclusion and "no lost update". That last line also appears
/// if an update was lost, or if the runs tested a user's worker (`of_worker`).
std::vector<PromiseLine> promise_lines(std::span<const Tally> tallies, bool of_worker);

/// Says in how many runs a promise that held was really at risk: "fencing had to act in 46".
/// Returns "" unless `id` is ExclusionUnderFencing or NoLostGrant.
std::string risk_text(std::span<const Tally> tallies, properties::PromiseId id);

/// Returns lines that count the failed runs by their harm: "4 runs: a lease ended early".
std::vector<std::string> harm_lines(std::span<const Tally> tallies);

}  // namespace lockstep::harness
