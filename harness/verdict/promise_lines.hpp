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

/// The two main promises always get a line. The weaker two stand in for fencing where no run has
/// judged it, and a lost update always gets one. `of_worker`: the runs tested a user's worker.
std::vector<PromiseLine> promise_lines(std::span<const Tally> tallies, bool of_worker);

/// Says how often the runs that kept this promise have put it to the test: "fencing had to act in
/// 46". Returns "" for other promises than the two main ones.
std::string risk_text(std::span<const Tally> tallies, properties::PromiseId id);

/// Accounts for each failed run: "4 runs: a lease ended early".
std::vector<std::string> harm_lines(std::span<const Tally> tallies);

}  // namespace lockstep::harness
