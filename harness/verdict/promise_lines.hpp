#pragma once

#include "harness/verdict/result_lines.hpp"

#include <span>
#include <string>
#include <vector>

/// Formats the result of each promise, for the gate's verdict and for JUnit reports.
namespace lockstep::harness {

struct PromiseLine {
    properties::PromiseId id = {};
    PromiseResult result = PromiseResult::NotExercised;
    bool has_failed = false;  ///< the promise broke in a scenario that should keep it
    std::string text;         ///< for example, "in 120 runs; fencing had to act in 46"
};

/// Returns "held", "broken", "excused" or "not tested".
const char* word_for(PromiseResult result);

/// Returns one line for each of these promises:
/// - "mutual exclusion under fencing" and "no lost grant": always.
/// - Plain mutual exclusion and "no lost update": if they were checked, but fencing was not.
///
/// "no lost update" also appears if it failed, or if the runs tested a user's worker (`of_worker`).
std::vector<PromiseLine> promise_lines(std::span<const Tally> tallies, bool of_worker);

/// Returns a phrase that says how many runs put the promise at risk, such as "fencing had to act in
/// 46". Returns "" unless `id` is ExclusionUnderFencing or NoLostGrant.
std::string risk_text(std::span<const Tally> tallies, properties::PromiseId id);

/// Returns up to five lines that group the failed runs by harm: "4 runs: a lease ended early".
std::vector<std::string> harm_lines(std::span<const Tally> tallies);

}  // namespace lockstep::harness
