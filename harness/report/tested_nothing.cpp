#include "harness/report/tested_nothing.hpp"

#include "core/base/format.hpp"
#include "harness/meters/marks.hpp"
#include "harness/verdict/exercise.hpp"
#include "properties/facts/excuses.hpp"
#include "support/text/text.hpp"

#include <algorithm>

namespace lockstep::harness {
namespace {

bool requires_mark(const Tally& tally, Mark mark) {
    return std::ranges::count(tally.demands().required_marks, to_string(mark)) > 0;
}

std::string how_to_declare(Mark mark) {
    return fmt::format("If that is intended, add \"{}\" to marks.required", to_string(mark));
}

Mark mark_of_break(sim::Assumption assumption) {
    if (assumption == sim::Assumption::ClockRate) return Mark::ClockRateBroken;
    return assumption == sim::Assumption::ClockRuns ? Mark::ClockStopped : Mark::DiskDishonest;
}

std::string_view how_to_keep(sim::Assumption assumption) {
    if (assumption == sim::Assumption::ClockRate)
        return "Keep the clocks within lease.drift_bound, or raise that";
    return assumption == sim::Assumption::ClockRuns ? "Leave out clock = \"frozen\""
                                                    : "Leave out the disk-rot or disk-lies";
}

/// A service without tokens can still show that it keeps its other promises.
bool has_judged_a_promise(const Tally& tally, const BreakTally& broken) {
    using enum properties::PromiseId;
    const auto was_judged = [&](properties::PromiseId id) {
        return tally.promise(id)[PromiseResult::Held] + tally.promise(id)[PromiseResult::Broken] >
               0;
    };
    if (was_judged(ExclusionUnderFencing) || was_judged(NoLostGrant)) return true;
    return broken.with_both_unjudged == 0 && std::ranges::any_of(counted_promises, was_judged);
}

}  // namespace

Verdict doubts_of_assumptions(const Tally& tally) {
    Verdict verdict;
    const bool has_own_goal = !tally.demands().violated.empty() || !tally.demands().held.empty();
    for (const auto& [assumption, broken] : tally.listed_breaks()) {
        const Mark mark = mark_of_break(assumption);
        if (requires_mark(tally, mark)) continue;
        std::string harm;
        if (broken.with_excused_promise > 0)
            harm = fmt::format(
                "the promise \"{}\" was broken with that excuse in {} of {} (first: seed {})",
                properties::named_promise(broken.first_promise).words,
                grouped(broken.with_excused_promise), counted(tally.runs(), "run"),
                broken.first_seed);
        else if (broken.with_one_unjudged > 0 && !has_own_goal &&
                 !has_judged_a_promise(tally, broken))
            harm = "no run could check mutual exclusion under fencing or lost grants";
        else
            continue;
        verdict.add(Status::Inconclusive,
                    fmt::format("a listed fault broke an assumption ({}), so {}. {}. {}",
                                row_of(properties::excuse_for(assumption)).reason, harm,
                                how_to_keep(assumption), how_to_declare(mark)));
    }
    return verdict;
}

Verdict doubts_of_work(const Tally& tally) {
    Verdict verdict;
    const ExerciseTally& exercise = tally.exercise();
    // Runs without any grant have a doubt of their own.
    if (exercise.runs > 0 && exercise.no_work == exercise.runs &&
        !expects_standstill(tally.demands()) && progress_doubt(exercise, tally.demands()).empty() &&
        !requires_mark(tally, Mark::NoWorkDone))
        verdict.add(Status::Inconclusive,
                    fmt::format("no worker finished its work in any run, so no update could be "
                                "lost. Check that the lock lasts longer than workload.hold, and "
                                "that run.faults_for does. {}",
                                how_to_declare(Mark::NoWorkDone)));
    return verdict;
}

}  // namespace lockstep::harness
