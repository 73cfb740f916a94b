#include "tools/gate/gate.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/base/joined.hpp"
#include "harness/verdict/exercise.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "support/text/lists.hpp"
#include "support/text/text.hpp"
#include "tools/gate/needed_budget.hpp"

#include <algorithm>
#include <span>

namespace lockstep::gate {
namespace {

using Answer = BaselineAnswer::Verdict;
using Replayed = GateRegression::Result;

constexpr std::string_view or_accept = ", or accept the fingerprint in known.toml";

std::string about(const KnownFailure& known) {
    return fmt::format("{}, {}, until {}{}{}", text::printable(known.link),
                       text::printable(known.owner), day_text(known.expires),
                       known.scenarios.empty() ? "" : ", only in ",
                       text::printable(joined(known.scenarios)));
}

Standing standing_of(const KnownFailure* known, Day today, bool may_pass) {
    if (known != nullptr) return known->expires < today ? Standing::Expired : Standing::Known;
    return may_pass ? Standing::PreExisting : Standing::Blocks;
}

std::string unmatched_known(const GateReport& report, const std::vector<KnownFailure>& known,
                            const repro::Fingerprint& why) {
    for (const KnownFailure& entry : known) {
        const auto matches = [&](const GateFailure& one) {
            return repro::covers(entry.fingerprint, one.why);
        };
        if (entry.fingerprint.property == why.property &&
            std::ranges::none_of(report.failures, matches))
            return fmt::format("{} (line {})", repro::to_string(entry.fingerprint), entry.line);
    }
    return "";
}

std::uint64_t fewest_runs(const harness::Batch& batch) {
    std::uint64_t fewest = UINT64_MAX;
    for (const harness::Tally& tally : batch.tallies) fewest = std::min(fewest, tally.runs());
    return batch.tallies.empty() ? 0 : fewest;
}

/// Returns a sentence that names the required runs that did not fit into the budget, or "".
std::string missing_runs(const GateReport& report) {
    std::vector<std::string> parts;
    if (const auto runs = fewest_runs(report.corpus); runs < report.corpus_seeds)
        parts.push_back(fmt::format("a scenario ran only {} of its {}", runs,
                                    text::counted(report.corpus_seeds, "fixed seed")));
    else if (const auto fresh = fewest_runs(report.fresh); fresh < report.min_seeds)
        parts.push_back(fmt::format("a scenario ran only {} of {} (--min-seeds)", fresh,
                                    text::counted(report.min_seeds, "fresh seed")));
    if (const auto& mixed = report.change.upgrades; mixed && mixed->runs < mixed->least)
        parts.push_back(fmt::format("only {} of {} mixed runs", mixed->runs, mixed->least));
    std::uint64_t done = 0;
    std::uint64_t least = 0;
    for (const RandomSearch& search : report.searches) {
        done += std::min(search.runs, search.least);
        least += search.least;
    }
    if (done < least)
        parts.push_back(fmt::format("too little random search: {} of {} runs (--min-random-runs)",
                                    text::grouped(done), text::grouped(least)));
    if (report.sampled > 0 && report.ran_twice == 0)
        parts.emplace_back("no time was left to repeat a sample of the runs");
    if (parts.empty()) return "";
    const std::int64_t budget = needed_budget(report).count();
    if (budget == 0) return joined(parts, "; ") + "; increase --budget";
    return fmt::format(
        "{}; on this machine, --budget {} should be enough", joined(parts, "; "),
        budget % 60 == 0 ? fmt::format("{}m", budget / 60) : fmt::format("{}s", budget));
}

/// Returns a warning if too few runs really tested an upgrade, or else "". The minimum is half of
/// Upgrades::least. A run does not count if no server was upgraded, or if the run also fails when
/// all servers are old.
std::string doubt_about_upgrades(const GateReport& report) {
    const std::optional<Upgrades>& mixed = report.change.upgrades;
    if (!mixed || mixed->has_same_core ||
        mixed->runs < std::max(mixed->least, harness::enough_to_see) || report.stopped_at_failure)
        return "";
    std::uint64_t telling = mixed->with_both();
    for (const GateFailure& failure : report.failures)
        if (failure.versions == GateFailure::Versions::Old)
            telling -= std::min(telling, failure.runs);
    if (telling * 2 >= mixed->least) return "";
    return fmt::format(
        "only {} of {} mixed runs tested an upgrade; the others had one version, or also fail with "
        "only old servers",
        text::grouped(telling), text::grouped(mixed->runs));
}

std::vector<std::string> too_little(const GateReport& report) {
    std::vector<std::string> all;
    if (report.interrupted) all.emplace_back("interrupted before all runs had finished");
    if (!report.stopped_at_failure && !report.interrupted)
        if (std::string missing = missing_runs(report); !missing.empty())
            all.push_back(std::move(missing));
    for (const harness::Batch* batch : {&report.corpus, &report.fresh})
        for (const harness::GivenUp& seed : batch->exploration.given_up)
            all.push_back(
                fmt::format("{} seed {} had no result within the time limit; reproduce: {}",
                            batch->tallies[seed.subject].scenario(), seed.seed,
                            harness::repeat_command(batch->repeats[seed.subject], seed.seed)));
    for (const harness::GivenUp& seed : report.all.exploration.given_up)
        if (seed.subject >= report.fresh.tallies.size() && report.change.upgrades)
            all.push_back(
                fmt::format("a mixed run had no result within the time limit; reproduce: {}",
                            harness::repeat_command(report.all.repeats[seed.subject], seed.seed)));
    for (const GateRegression& regression : report.regressions)
        if (regression.result == Replayed::TimedOut) {
            all.push_back(fmt::format("{} had no result within the time limit; reproduce: {}",
                                      regression.file, regression.again));
        } else if (regression.result == Replayed::NoLongerExercises) {
            const std::string missed = joined(regression.missed);
            all.push_back(fmt::format(
                "{} no longer exercises its failure (missing: {}); correct the file, or "
                "delete it",
                regression.file, missed.empty() ? "a fault" : missed));
        }
    if (report.interrupted) return all;  // more time would not have helped
    if (report.without_cause > 0)
        all.push_back(fmt::format(
            "{} failing runs may be known failures, but their fault classes were not found; "
            "increase --budget",
            report.without_cause));
    if (report.stopped_at_failure && report.sampled > 0 && report.ran_twice == 0)
        all.emplace_back("no time was left to repeat a sample of the runs; increase --budget");
    return all;
}

/// The doubts that only a gate can have.
std::vector<std::string> own_doubts(const GateReport& report) {
    std::vector<std::string> all;
    all.reserve(report.stray_crashes.size());
    for (const harness::StrayCrash& crash : report.stray_crashes)
        all.push_back("second runs: " + harness::stray_crash_text(crash));
    for (const Differing& run : report.differing)
        all.push_back(fmt::format(
            "{} seed {} had another result when it ran again: digest {:016x}, then {:016x}",
            report.all.tallies[run.subject].scenario(), run.seed, run.first, run.second));
    for (const GateRegression& regression : report.regressions) {
        if (regression.result == Replayed::Untrustworthy)
            all.push_back(
                fmt::format("{}: the program that wrote this file now computes another digest",
                            regression.file));
        if (regression.result == Replayed::InDoubt && blocks(regression.standing))
            all.push_back(fmt::format("{}: {}{}", regression.file, regression.evidence, or_accept));
    }
    for (const harness::Tally& mixed :
         std::span(report.all.tallies).subspan(report.own_scenarios()))
        if (const auto doubt =
                harness::why_progress_is_inconclusive(mixed.exercise(), mixed.demands());
            !doubt.empty())
            all.push_back(mixed.scenario() + ": " + doubt);
    if (std::string doubt = doubt_about_upgrades(report); !doubt.empty())
        all.push_back(std::move(doubt));
    if (judges_probes(report)) all.append_range(unreached_probes(report.probes));
    for (const Minimum& minimum : report.minimums)
        if (!minimum.met()) all.push_back(missed_text(minimum));
    return all;
}

}  // namespace

std::string_view to_string(GateStage stage) {
    return stage == GateStage::Corpus ? "corpus" : "fresh";
}

std::string_view to_string(Standing standing) {
    switch (standing) {
        case Standing::Blocks:
            return "blocks";
        case Standing::PreExisting:
            return "pre-existing";
        case Standing::Known:
            return "known";
        case Standing::Expired:
            return "known, but expired";
        case Standing::Unclear:
            return "origin unclear";
    }
    return "";
}

std::string_view to_string(GateRegression::Result result) {
    switch (result) {
        case Replayed::Held:
            return "held";
        case Replayed::Fails:
            return "fails again";
        case Replayed::FailsOtherwise:
            return "fails for another reason";
        case Replayed::NoLongerExercises:
            return "no longer exercises its failure";
        case Replayed::InDoubt:
            return "inconclusive";
        case Replayed::Untrustworthy:
            return "not deterministic: the same program computed another digest";
        case Replayed::Interrupted:
            return "not replayed: the gate was interrupted";
        case Replayed::TimedOut:
            return "no result within the time limit";
    }
    return "";
}

bool failed(const GateRegression& regression) {
    return regression.result == Replayed::Fails || regression.result == Replayed::FailsOtherwise;
}

bool has_result(const GateRegression& regression) {
    return regression.result != Replayed::Interrupted && regression.result != Replayed::TimedOut;
}

std::string baseline_words(const BaselineAnswer& answer) {
    switch (answer.verdict) {
        case Answer::NotAsked:
            return "";
        case Answer::Held:
            return "new in this change: the baseline does not fail";
        case Answer::FailsToo:
            return "pre-existing: the baseline fails, too";
        case Answer::FailsOtherwise:
            return fmt::format("the baseline fails for another reason: {}", answer.detail);
        case Answer::OtherScenario:
            return fmt::format("it counts as new, because {}", answer.detail);
        case Answer::CouldNotTell:
            return fmt::format("no result from the baseline: {}", answer.detail);
    }
    return "";
}

std::string baseline_words(const GateFailure& failure) {
    if (!failure.shared_files.empty())
        return fmt::format(
            "it fails with only old servers{}, but old processes share this changed code with the "
            "new ones: {}",
            failure.versions == GateFailure::Versions::New ? " as with only new ones" : "",
            failure.shared_files);
    switch (failure.versions) {
        case GateFailure::Versions::NotMixed:
            break;
        case GateFailure::Versions::Both:
            return "it breaks upgrades: with only old or only new servers, the seed does not fail "
                   "in this way";
        case GateFailure::Versions::Old:
            return "pre-existing: it also fails with only old servers, and the change may be its "
                   "repair";
        case GateFailure::Versions::New:
            if (failure.baseline.verdict == Answer::OtherScenario) break;
            return failure.baseline.verdict == Answer::FailsToo
                       ? "pre-existing: it fails with only new servers, and with only old ones"
                       : "an ordinary failure: it also fails with only new servers";
    }
    return baseline_words(failure.baseline);
}

std::string also_text(const GateFailure& failure) {
    return joined(mapped(failure.also, properties::code_of));
}

std::uint64_t seed_of(std::string_view base) {
    return hash_bytes(std::as_bytes(std::span(base))) >> 16;
}

void set_standings(GateReport& report, const std::vector<KnownFailure>& all_known, Day today) {
    const std::vector<KnownFailure> known = known_of_base(all_known, "");
    const std::vector<KnownFailure> intended =
        known_of_base(all_known, report.change.upgrades.value_or(Upgrades()).base);
    const auto for_subject = [&](const std::vector<KnownFailure>& entries, std::size_t subject) {
        return known_in(entries, report.all.tallies[subject].scenario(),
                        report.all.repeats[subject].scenario);
    };
    for (GateFailure& failure : report.failures) {
        const bool is_of_base = failure.versions == GateFailure::Versions::Old;
        const std::vector<KnownFailure> entries = for_subject(
            failure.versions == GateFailure::Versions::Both ? intended : known, failure.subject);
        const KnownFailure* found = is_of_base ? nullptr : find_known(entries, failure.why);
        const bool may_pass = is_of_base || (report.pr && failure.stage == GateStage::Fresh &&
                                             failure.baseline.verdict == Answer::FailsToo);
        failure.standing = standing_of(found, today, may_pass);
        if (is_of_base && !failure.shared_files.empty()) failure.standing = Standing::Unclear;
        failure.known = found == nullptr ? "" : about(*found);
        failure.known_line = found == nullptr || !found->scenarios.empty() ? 0 : found->line;
        if (failure.standing == Standing::Blocks)
            failure.unmatched_known = unmatched_known(report, entries, failure.why);
    }
    for (std::size_t i = 0; i < report.all.tallies.size(); ++i)
        for (const harness::DoubtfulKind& kind : report.all.tallies[i].doubtful()) {
            const std::optional<repro::Fingerprint> why =
                repro::parse_fingerprint(kind.fingerprint);
            const std::vector<KnownFailure> entries = for_subject(known, i);
            const KnownFailure* found = why ? find_known(entries, *why) : nullptr;
            if (standing_of(found, today, false) == Standing::Known)
                report.accepted_doubts[{i, kind.fingerprint}] = about(*found);
        }
    for (GateRegression& regression : report.regressions) {
        if (!failed(regression) && regression.result != Replayed::InDoubt) continue;
        // The regression passes only if all reasons for its failure are known.
        regression.standing = Standing::Blocks;
        const auto entries = known_in(known, regression.scenario, regression.file);
        for (const auto& why : needing_entries(regression.found)) {
            const KnownFailure* found = find_known(entries, why);
            regression.standing = standing_of(found, today, false);
            regression.known = found == nullptr ? "" : about(*found);
            if (blocks(regression.standing)) break;
        }
    }
}

bool judges_probes(const GateReport& report) {
    return report.all.whole_catalogue && !report.stopped_at_failure && !report.interrupted &&
           missing_runs(report).empty();
}

std::vector<std::string> unchecked_demands(const GateReport& report) {
    // A gate that stopped at a failure vouches for nothing, and the list would hide that failure.
    if (report.stopped_at_failure) return {};
    std::vector<std::string> all = harness::unchecked_demands(report.all, report.settled);
    for (const Minimum& one : report.minimums)
        if (one.least == 0)
            all.push_back(fmt::format("the minimum of {} {} in {} (needs more runs)",
                                      to_string(one.feat), one.name,
                                      one.scenario.empty() ? "all scenarios" : one.scenario));
    for (const harness::Tally& tally : report.all.tallies)
        for (const std::string& demand : tally.demands().not_required)
            all.push_back(tally.scenario() + ": " + demand);
    return all;
}

harness::OverallVerdict verdict_of(const GateReport& report) {
    harness::OverallVerdict verdict;
    // These stand for the failures of the tallies, and have their causes and standings.
    for (const GateFailure& one : report.failures)
        verdict.add(blocks(one.standing) ? harness::Status::Failed : harness::Status::Passed,
                    repro::to_string(one.why));
    for (const GateRegression& one : report.regressions)
        if (failed(one))
            verdict.add(blocks(one.standing) ? harness::Status::Failed : harness::Status::Passed,
                        one.file);
    verdict.add_each(harness::Status::Undecided, too_little(report));
    for (std::size_t i = 0; i < report.all.tallies.size(); ++i) {
        harness::OverallVerdict doubts =
            harness::why_runs_are_inconclusive(report.all.tallies[i], or_accept);
        for (const auto& [doubt, entry] : report.accepted_doubts)
            if (doubt.first == i) doubts.accept(doubt.second);
        verdict.merge(doubts, report.all.tallies[i].scenario() + ": ");
    }
    verdict.add_each(harness::Status::Inconclusive, own_doubts(report));
    report.settled.add_to(verdict);
    return verdict;
}

}  // namespace lockstep::gate
