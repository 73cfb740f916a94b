#include "harness/demands/wording.hpp"

#include "core/base/format.hpp"
#include "harness/meters/marks.hpp"
#include "harness/result/effects.hpp"
#include "properties/facts/excuses.hpp"
#include "support/text/text.hpp"

#include <algorithm>

namespace lockstep::harness {
namespace {

std::string how_to_declare(Mark mark) {
    return fmt::format("If that is intended, add \"{}\" to marks.required", to_string(mark));
}

Mark mark_of_break(sim::Assumption assumption) {
    if (assumption == sim::Assumption::ClockRate) return Mark::ClockRateBroken;
    return assumption == sim::Assumption::ClockRuns ? Mark::ClockStopped : Mark::DiskDishonest;
}

bool intends_break(const Tally& tally, sim::Assumption assumption) {
    return std::ranges::contains(tally.demands().required_marks,
                                 to_string(mark_of_break(assumption)));
}

std::string_view how_to_keep(sim::Assumption assumption) {
    if (assumption == sim::Assumption::ClockRate)
        return "Keep the clocks within lease.drift_bound, or raise that";
    return assumption == sim::Assumption::ClockRuns ? "Leave out clock = \"frozen\""
                                                    : "Leave out the disk-rot or disk-lies";
}

/// A service without tokens can still show that it keeps its other promises.
bool has_checked_a_promise(const Tally& tally, const BreakTally& broken) {
    using enum properties::PromiseId;
    const auto was_checked = [&](properties::PromiseId id) {
        return tally.promise(id)[PromiseResult::Held] + tally.promise(id)[PromiseResult::Broken] >
               0;
    };
    if (was_checked(ExclusionUnderFencing) || was_checked(NoLostGrant)) return true;
    return broken.with_both_unjudged == 0 && std::ranges::any_of(counted_promises, was_checked);
}

}  // namespace

bool has_excused_a_promise(const Tally& tally) {
    return std::ranges::any_of(tally.listed_breaks(), [&](const auto& broken) {
        return broken.second.with_excused_promise > 0 && !intends_break(tally, broken.first);
    });
}

std::string lack_of_assumptions(const Demand& /*demand*/, const Tally& tally) {
    const bool has_own_goal = !tally.demands().violated.empty() || !tally.demands().held.empty();
    for (const auto& [assumption, broken] : tally.listed_breaks()) {
        if (intends_break(tally, assumption)) continue;
        std::string harm;
        if (broken.with_excused_promise > 0)
            harm = fmt::format(
                "the promise \"{}\" was broken with that excuse in {} of {} (first: seed {})",
                properties::named_promise(broken.first_promise).words,
                text::grouped(broken.with_excused_promise), text::counted(tally.runs(), "run"),
                broken.first_seed);
        else if (broken.with_one_unjudged > 0 && !has_own_goal &&
                 !has_checked_a_promise(tally, broken))
            harm = "no run could check mutual exclusion under fencing or lost grants";
        else
            continue;
        return fmt::format("a listed fault broke an assumption ({}), so {}. {}. {}",
                           row_of(properties::excuse_for(assumption)).reason, harm,
                           how_to_keep(assumption), how_to_declare(mark_of_break(assumption)));
    }
    return "";
}

std::string lack_of_work(const Demand& /*demand*/, const Tally& /*tally*/) {
    return "no worker finished its work in any run, so no update could be lost. Check that the "
           "lock lasts longer than workload.hold, and that run.faults_for does. " +
           how_to_declare(Mark::NoWorkDone);
}

std::string lack_of_rivals(const Demand& demand, const Tally& /*tally*/) {
    if (!demand.advice.empty()) return demand.advice;
    return "no two workers wanted the same lock at the same time, so mutual exclusion could not "
           "fail. Raise cluster.clients or workload.hold. If that is intended, state another goal, "
           "such as workload.work_within or marks.required";
}

std::string lack_of_operations(const Demand& /*demand*/, const Tally& /*tally*/) {
    return "in each run, an operation was refused for good. Check the aim of each [[operation]]; "
           "`lockstep run` tells why. " +
           how_to_declare(Mark::OperationFailed);
}

std::string lack_of_mark(const Demand& demand, const Tally& /*tally*/) {
    return fmt::format("required mark '{}' was never reached. {}, or take it out of marks.required",
                       demand.subject,
                       demand.advice.empty() ? "Change the faults" : "Add " + demand.advice);
}

std::string lack_of_violation(const Demand& demand, const Tally& /*tally*/) {
    return fmt::format(
        "no run violated {}, although this scenario intends it. Change the faults or the settings, "
        "or remove its [[expect]]",
        demand.subject);
}

std::string lack_of_exercise(const Demand& demand, const Tally& /*tally*/) {
    return fmt::format(
        "no run could check {0}: the service does not show it, or the runs never came to it. "
        "`lockstep explain {0}` says what it needs",
        demand.subject.substr(0, demand.subject.find(' ')));
}

std::string lack_of_share(const Demand& demand, std::uint64_t checked, std::uint64_t runs) {
    if (runs < runs_for_a_share && checked > 0)
        return fmt::format("the share in properties.{} needs {} runs, but there are only {}",
                           demand.subject, runs_for_a_share, runs);
    const std::int64_t share = demand.share.value;
    return fmt::format(
        "{0} was exercised in only {1} of {2} runs; expected at least {3}. Change the faults, or "
        "lower properties.{0}",
        demand.subject, checked, runs,
        share > 0 ? fmt::format("{}.{:02}%", share / 10'000, share % 10'000 / 100) : "one");
}

std::string lack_of_survival(const Demand& demand, const Tally& tally) {
    const std::string key =
        "workload." + (demand.subject.empty() ? "must_survive" : demand.subject);
    if (tally.effects()[Effect::HoldsWithoutLock] > 0)
        return key + " could not fail, because this service has no lock to lose. Remove that key";
    if (tally.effects()[Effect::HoldsCutShort] > 0)
        return "the run ended too soon to show an idle holder for " + key +
               ". Set run.quiet higher, or to auto";
    if (!demand.subject.empty())
        return key +
               " was not exercised, because no fault put a living holder at risk. Aim a pause or "
               "a partition at the holder, or remove that key";
    return "workload.must_survive was not exercised, because no fault put a healthy holder at "
           "risk. A paused or crashed holder is not healthy. Aim a fault at the servers or at the "
           "links to them, and let workload.hold outlast it. Or remove that key";
}

std::string lack_of_waits(const Demand& /*demand*/, const Tally& tally) {
    if (tally.effects()[Effect::WaitsCutShort] > 0)
        return "the run ended too soon to show a wait beyond workload.served_within. Set run.quiet "
               "higher, or to auto";
    return "workload.served_within could not fail, because the workers give up each wait before "
           "that limit. Lower it, or choose another workload.kind";
}

std::string lack_of_gaps(const Demand& /*demand*/, const Tally& /*tally*/) {
    return "the run ended too soon to show a time without work beyond workload.work_within. Set "
           "run.quiet higher, or to auto";
}

}  // namespace lockstep::harness
