#pragma once

#include "harness/report/batch.hpp"
#include "scenarios/format/scenario.hpp"

#include <functional>
#include <span>
#include <string>
#include <vector>

/// Checks that a user's scenario tested what its author meant to test. Warns if the runs were too
/// short, and finds the faults that had no effect.
namespace lockstep::harness {

/// Returns true once the command's budget is used up. Empty if the command has no budget.
using OutOfTime = std::function<bool()>;

/// True if review_runs() may repeat runs of this scenario, and so needs a part of the budget.
bool review_takes_time(const scenario::Scenario& scenario, const Repeat& repeat);

/// Checks whether the runs were long enough and whether each fault had an effect. May repeat some
/// runs to find out. Only warns, and is empty for a repro file or an unchanged built-in scenario.
Review review_runs(const scenario::Scenario& scenario, const Repeat& repeat, const Tally& tally,
                   const OutOfTime& out_of_time = {});

/// Hears of each run that a review adds to the tally of a subject.
using OnFurtherRun = std::function<void(std::size_t subject, const Outcome&)>;

/// How far the review of a gate or an exploration goes.
enum class Reviewing : std::uint8_t {
    Warns,  ///< the verdict is settled already
    /// Judges what needs no further runs. One --set cannot suit the faults of each scenario in the
    /// catalogue.
    JudgesCatalogue,
    JudgesNamed,   ///< the user has named the scenarios, so their faults must have an effect
    JudgesStored,  ///< the same, but another program made the runs, so none can be repeated
};

/// Reviews each scenario, and stores the review of `scenarios[i]` in `batch.tallies[i]`. May add
/// runs, to judge whether the tests took place.
void review_runs(std::span<const scenario::Scenario> scenarios, Batch& batch, Reviewing how,
                 const OutOfTime& out_of_time = {}, const OnFurtherRun& on_run = {});

/// Returns the warnings of all reviews. Each warning begins with the name of its scenario.
std::vector<std::string> review_warnings(const Batch& batch);

}  // namespace lockstep::harness
