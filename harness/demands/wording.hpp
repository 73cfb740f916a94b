#pragma once

#include "harness/result/demand.hpp"
#include "harness/verdict/tally.hpp"

#include <string>

/// The messages of the table of demands. Each says what the runs lack, and what to change.
namespace lockstep::harness {

std::string lack_of_work(const Demand& demand, const Tally& tally);
std::string lack_of_rivals(const Demand& demand, const Tally& tally);
std::string lack_of_operations(const Demand& demand, const Tally& tally);
std::string lack_of_mark(const Demand& demand, const Tally& tally);
std::string lack_of_violation(const Demand& demand, const Tally& tally);
std::string lack_of_exercise(const Demand& demand, const Tally& tally);
std::string lack_of_share(const Demand& demand, std::uint64_t checked, std::uint64_t runs);
std::string lack_of_survival(const Demand& demand, const Tally& tally);
std::string lack_of_waits(const Demand& demand, const Tally& tally);
std::string lack_of_gaps(const Demand& demand, const Tally& tally);

/// Returns "" unless a listed fault broke an assumption, and so excused a broken promise, or left
/// neither of the two promises to judge.
std::string lack_of_assumptions(const Demand& demand, const Tally& tally);
bool has_excused_a_promise(const Tally& tally);

}  // namespace lockstep::harness
