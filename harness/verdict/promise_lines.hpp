#pragma once

#include "harness/verdict/result_lines.hpp"

#include <span>
#include <string>
#include <vector>

/// Formats a report line for each guarantee (promise) of the lock, such as "no lost grant". The
/// output of script/gate and the JUnit reports use these lines.
namespace lockstep::harness {

struct PromiseLine {
    properties::PromiseId id = {};
    PromiseResult result = PromiseResult::NotExercised;
    bool has_failed = false;  ///< the promise was broken, and the scenario did not expect that
    std::string text;         ///< for example, "in 120 runs; fencing had to act in 46"
};

/// Returns "held", "broken", "excused" or `not_exercised`, for which JSON has another word.
const char* word_for(PromiseResult result, const char* not_exercised = "not exercised");

/// Returns one report line for each of these promises:
/// - "mutual exclusion under fencing" and "no lost grant" always appear.
/// - "mutual exclusion" and "no lost update" appear if the runs tested them but not fencing.
/// - "no lost update" also appears if it failed, or if `of_worker` is true.
///
/// Pass true for `of_worker` if the runs tested a user's own worker code.
std::vector<PromiseLine> promise_lines(std::span<const Tally> tallies, bool of_worker);

/// Returns report text that says how many runs really tested the promise `id`. For example,
/// "fencing had to act in 46" means that 46 runs had a write with an outdated token. Returns ""
/// unless `id` is ExclusionUnderFencing or NoLostGrant.
std::string risk_text(std::span<const Tally> tallies, properties::PromiseId id);

/// Returns up to five lines, one for each kind of failure, such as "4 runs: a lease ended early".
std::vector<std::string> harm_lines(std::span<const Tally> tallies);

}  // namespace lockstep::harness
