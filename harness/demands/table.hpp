#pragma once

#include "harness/result/demand.hpp"
#include "harness/verdict/run_text.hpp"
#include "harness/verdict/tally.hpp"

#include <string>
#include <string_view>
#include <vector>

/// Answers "did the test take place?". Runs pass only if all that their scenario names has
/// happened, and each check that it names could have failed.
namespace lockstep::harness {

/// Who wrote a scenario. Each has the demands of those before it, and more.
enum class Origin : std::uint8_t {
    /// One --set has changed the whole catalogue. It cannot suit all scenarios.
    Swept,
    /// It was written for something else: a repro, or a built-in scenario on a user's service.
    Borrowed,
    /// Built in, and unchanged. A test checks that each of its faults has an effect.
    Lockstep,
    /// A file, a user's worker, or a built-in scenario that the user has named and changed.
    User,
};
Origin origin_of(const scenario::Scenario& scenario, const Repeat& repeat, bool is_named);

/// The scenario must have passed check_names(), as each loaded one has.
Demands demands_of(const scenario::Scenario& scenario, Origin origin);
/// Fills in the list of `stated`.
Demands with_list(Demands stated, const scenario::Scenario& scenario, Origin origin);
/// Returns the scenario's demands, followed by those that its runs have added.
std::vector<Demand> demands_on(const Tally& tally);

/// Ends the subject of a demand that a property is exercised, if a test of fencing does as well.
inline constexpr std::string_view or_fencing = " or fencing";

std::string_view name_of(DemandKind kind);

std::uint64_t runs_that_meet(const Demand& demand, const Tally& tally);
bool is_met(const Demand& demand, const Tally& tally);
/// True if the demand would stay unmet, even after so many further runs.
bool is_lost(const Demand& demand, const Tally& tally, std::uint64_t further_runs);
/// Says what the runs lack, and which line to change, or how to declare that this is intended.
std::string lack_text(const Demand& demand, const Tally& tally);

}  // namespace lockstep::harness
