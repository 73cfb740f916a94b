#include "harness/verdict/verdict_of_runs.hpp"

#include "core/base/joined.hpp"
#include "harness/demands/table.hpp"
#include "harness/verdict/exercise.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "harness/verdict/promises.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace lockstep::harness {

OverallVerdict verdict_of(const Outcome& outcome, const Demands& demands) {
    const Judgement judgement = judge(demands, outcome);
    const Tally tally = tally_of_run(outcome, demands);
    OverallVerdict verdict;
    // A violation counts even if the run was stopped early.
    for (const properties::PropertyId id : judgement.unexpected)
        verdict.add(Status::Failed, failure_name(id, outcome));
    if (outcome.end == End::Stuck || outcome.end == End::Crashed)
        verdict.add(Status::Failed, outcome.end_detail);
    std::vector<std::string> missing;
    for (const properties::PropertyId id : demands.violated)
        if (!std::ranges::contains(judgement.as_intended, id))
            missing.push_back(failure_name(id, outcome));
    if (outcome.end != End::Finished) {
        // Nothing else can be demanded of a run that was cut off after all intended violations.
        const bool has_shown_all = outcome.end == End::Cut && !demands.violated.empty() &&
                                   missing.empty() && demands.held.empty() &&
                                   tally.doubtful().empty();
        if (!has_shown_all) verdict.add(Status::Undecided, "the run did not finish");
        return verdict;
    }
    if (const auto inconclusive_reason = why_progress_is_inconclusive(tally.exercise(), demands);
        !inconclusive_reason.empty())
        verdict.add(Status::Inconclusive, inconclusive_reason);
    verdict.add_each(Status::Inconclusive, why_run_is_inconclusive(tally));
    verdict.merge(why_runs_are_inconclusive(tally));
    if (!missing.empty() && verdict.has_passed())
        verdict.add(Status::Inconclusive,
                    joined(missing, " and ") + " not reproduced; another --seed may show it");
    return verdict;
}

OverallVerdict failures_of(const Tally& tally) {
    OverallVerdict verdict;
    for (const FailureKind& kind : tally.kinds()) verdict.add(Status::Failed, joined(kind.names));
    return verdict;
}

OverallVerdict why_runs_are_inconclusive(const Tally& tally, std::string_view remedy) {
    OverallVerdict verdict;
    for (const StrayCrash& crash : tally.stray_crashes())
        verdict.add(Status::Inconclusive, stray_crash_text(crash));
    for (const DoubtfulKind& kind : tally.doubtful())
        verdict.add(Status::Inconclusive, doubt_text(kind, tally) + std::string(remedy),
                    kind.fingerprint);
    return verdict;
}

std::vector<std::string> why_run_is_inconclusive(const Tally& tally) {
    std::vector<std::string> inconclusive_reasons;
    for (const auto& [subject, demand] : tally.raised())
        if (demand.kind == DemandKind::Unchecked)
            inconclusive_reasons.push_back(lack_text(demand, tally));
    for (const properties::PropertyId id : tally.demands().held)
        if (const Demand held{DemandKind::Held, std::string(code_of(id))}; !is_met(held, tally))
            inconclusive_reasons.push_back(lack_text(held, tally));
    return inconclusive_reasons;
}

}  // namespace lockstep::harness
