#include "harness/verdict/verdict_of_runs.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/verdict/exercise.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "harness/verdict/promises.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <string>
#include <vector>

namespace lockstep::harness {

Verdict verdict_of(const Outcome& outcome, const Demands& demands) {
    const Judgement judgement = judge(demands, outcome);
    const Tally tally = tally_of_run(outcome, demands);
    Verdict verdict;
    // A violation counts even if the run was stopped early.
    for (const properties::PropertyId id : judgement.unexpected)
        verdict.add(Status::Failed, failure_name(id, outcome));
    if (outcome.end == End::Stuck || outcome.end == End::Crashed)
        verdict.add(Status::Failed, outcome.end_detail);
    std::vector<std::string> missing;
    for (const properties::PropertyId id : demands.violated)
        if (std::ranges::count(judgement.as_intended, id) == 0)
            missing.push_back(failure_name(id, outcome));
    if (outcome.end != End::Finished) {
        // Nothing else can be demanded of a run that was cut off after all intended violations.
        const bool has_shown_all = outcome.end == End::Cut && !demands.violated.empty() &&
                                   missing.empty() && demands.held.empty() &&
                                   tally.doubtful().empty();
        if (!has_shown_all) verdict.add(Status::Undecided, "the run did not finish");
        return verdict;
    }
    verdict.merge(doubts_of_whole(tally));
    verdict.merge(doubts_of_runs(tally));
    if (!missing.empty() && verdict.has_passed())
        verdict.add(Status::Inconclusive,
                    joined(missing, " and ") + " not reproduced; another --seed may show it");
    return verdict;
}

Verdict failures_of(const Tally& tally) {
    Verdict verdict;
    for (const FailureKind& kind : tally.kinds()) verdict.add(Status::Failed, joined(kind.names));
    return verdict;
}

Verdict doubts_of_runs(const Tally& tally, std::string_view remedy) {
    Verdict verdict;
    for (const StrayCrash& crash : tally.stray_crashes())
        verdict.add(Status::Inconclusive, stray_crash_text(crash));
    for (const DoubtfulKind& kind : tally.doubtful())
        verdict.add(Status::Inconclusive, doubt_text(kind, tally) + std::string(remedy),
                    kind.fingerprint);
    return verdict;
}

Verdict doubts_of_whole(const Tally& tally) {
    Verdict verdict;
    if (const auto doubt = progress_doubt(tally.exercise(), tally.demands()); !doubt.empty())
        verdict.add(Status::Inconclusive, doubt);
    verdict.add_each(Status::Inconclusive, held_doubts(tally));
    verdict.merge(tally.review().verdict);
    return verdict;
}

Verdict doubts_of_coverage(const Tally& tally) {
    if (tally.runs() == 0) return {};
    const auto of = [&](properties::PropertyId id) -> const PropertyTally& {
        return tally.properties()[static_cast<std::size_t>(id)];
    };
    std::vector<std::string> doubts;
    for (const auto& mark : tally.demands().required_marks)
        if (tally.marks().at(mark).runs == 0)
            doubts.push_back(fmt::format("required mark '{}' was never reached", mark));
    for (const properties::PropertyId id : tally.demands().violated)
        if (of(id).violated == 0)
            doubts.push_back(fmt::format("no run violated {}, although this scenario intends it",
                                         properties::code_of(id)));
    for (const auto& [kind, fault] : tally.faults())
        if (fault.planned >= enough_to_see && fault.started == 0 &&
            !tally.review().judged_kinds.contains(kind))
            doubts.push_back(
                fmt::format("fault {} was planned {} times and never fired", kind, fault.planned));
    for (const auto& [id, share] : tally.demands().minimum_share) {
        if (tally.runs() < runs_for_a_share) break;
        const std::uint64_t judged = of(id).judged;
        // Tests judged / runs < share with integers.
        if (static_cast<unsigned __int128>(judged) * 1'000'000 <
            static_cast<unsigned __int128>(tally.runs()) * static_cast<std::uint64_t>(share.value))
            doubts.push_back(
                fmt::format("{} was exercised in only {} of {} runs; expected at least {}.{:02}%",
                            properties::code_of(id), judged, tally.runs(), share.value / 10'000,
                            share.value % 10'000 / 100));
    }
    Verdict verdict;
    verdict.add_each(Status::Inconclusive, doubts);
    return verdict;
}

Verdict verdict_of(const Tally& tally) {
    Verdict verdict = failures_of(tally);
    verdict.merge(doubts_of_runs(tally));
    verdict.merge(doubts_of_whole(tally));
    verdict.merge(doubts_of_coverage(tally));
    return verdict;
}

}  // namespace lockstep::harness
