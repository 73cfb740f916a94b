#include "tools/gate/gate_verdict.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/verdict/promises.hpp"
#include "tools/gate/gate_totals.hpp"

#include <array>
#include <string_view>

namespace lockstep::harness {
namespace {

using Exclusion = KeptPromises::Exclusion;

std::string kept_clause(const KeptPromises& kept) {
    std::vector<std::string_view> parts;
    if (kept.exclusion == Exclusion::UnderFencing)
        parts.emplace_back("mutual exclusion under fencing held");
    if (kept.exclusion == Exclusion::OfBeliefs)
        parts.emplace_back("two clients never held the lock at once");
    if (kept.no_lost_grant) parts.emplace_back("no grant was lost");
    return parts.empty() ? "no promise was broken" : joined(parts, " and ");
}

/// Names the main promises that are missing from `kept`.
std::string untested_sentence(const KeptPromises& kept) {
    std::string text;
    if (kept.exclusion != Exclusion::UnderFencing)
        text =
            " None of them tested fencing, which needs two workers that want the same lock, and a "
            "store that checks tokens.";
    if (!kept.no_lost_grant) text += " None of them could have shown a lost grant.";
    return text;
}

std::string broken_words(const std::set<BrokenOnPurpose>& broken) {
    constexpr std::array<std::string_view, 5> words{"clocks that drift or stop",
                                                    "disks that lie or rot", "a lost majority",
                                                    "no fencing", "other faults"};
    std::vector<std::string_view> parts;
    parts.reserve(broken.size());
    for (const BrokenOnPurpose one : broken)
        parts.push_back(words.at(static_cast<std::size_t>(one)));
    return joined(parts);
}

/// "1 more run", or "2 runs" if no sentence before has counted any.
std::string further_runs(std::uint64_t runs, std::uint64_t& counted) {
    const bool is_first = counted == 0;
    counted += runs;
    return fmt::format("{} {}run{}", grouped(runs), is_first ? "" : "more ", runs == 1 ? "" : "s");
}

void add_failed_sentence(const RunCounts& counts, std::vector<std::string>& all) {
    if (counts.failed == 0) return;
    all.push_back(
        fmt::format("But {} of {} FAILED. The gate lets that pass only because the failure is "
                    "known or pre-existing.",
                    runs_text(counts.failed), counts.subject));
}

void add_sentences(const RunCounts& counts, std::vector<std::string>& all) {
    const char* assumptions = counts.code == TestedCode::Worker || counts.code == TestedCode::Models
                                  ? "the assumptions of a lock"
                                  : "its assumptions";
    std::uint64_t counted = 0;
    if (counts.sound.empty()) {
        all.push_back(fmt::format("No run of {} shows that the lock is safe.", counts.subject));
    } else {
        const auto& [kept, runs] = *counts.sound.rbegin();
        all.push_back(fmt::format("In {} of {} within {}, {}.{}", runs_text(runs), counts.subject,
                                  assumptions, kept_clause(kept), untested_sentence(kept)));
        counted = runs;
    }
    add_failed_sentence(counts, all);
    if (const std::uint64_t rest = counts.sound_runs() - counted; rest > 0) {
        const KeptPromises& best = counts.sound.rbegin()->first;
        // The adversary has no store, so its runs are never those that tested fencing.
        const bool names_adversary =
            counts.of_adversary > 0 && best.exclusion == Exclusion::UnderFencing;
        all.push_back(
            fmt::format("{} within {} broke no promise either, but did not test {}{}.",
                        further_runs(rest, counted), assumptions,
                        best.exclusion != Exclusion::NotTested && best.no_lost_grant
                            ? "exclusion and lost grants together"
                            : "this",
                        names_adversary ? ": the adversary, for example, has no store" : ""));
    }
    if (counts.beyond_assumptions > 0)
        all.push_back(fmt::format(
            "{} broke {} on purpose ({}), and kept every promise that does not rest on them.",
            further_runs(counts.beyond_assumptions, counted), assumptions,
            broken_words(counts.broken)));
    if (counts.intended > 0) {
        std::vector<std::string> failures;
        failures.reserve(counts.violated.size());
        for (const auto id : counts.violated) failures.push_back(failure_name(id));
        all.push_back(fmt::format("{} showed a failure that the scenario intends: {}.",
                                  further_runs(counts.intended, counted), joined(failures)));
    }
}

/// Beside other code, the faults of other locks are no part of the answer.
void add_models_sentence(const RunCounts& counts, const RunCounts& main,
                         std::vector<std::string>& all) {
    if (const std::uint64_t runs = counts.runs() - counts.failed; runs > 0)
        all.push_back(fmt::format("{} of {} went as expected, and {} nothing about {}.",
                                  runs_text(runs), counts.subject, runs == 1 ? "says" : "say",
                                  main.subject));
    add_failed_sentence(counts, all);
}

}  // namespace

std::vector<std::string> verdict_sentences(const GateReport& report) {
    std::vector<std::string> all;
    if (exit_code(report) != ExitCode::AsExpected) return all;
    for (const RunCounts& counts : report.run_counts)
        if (counts.code == TestedCode::Models && !all.empty())
            add_models_sentence(counts, report.run_counts.front(), all);
        else
            add_sentences(counts, all);
    return all;
}

std::string also_held_text(const GateReport& report) {
    using properties::PropertyId;
    std::vector<std::string_view> parts;
    if (report.run_counts.empty() || report.run_counts.front().failed > 0) return "";
    for (const PropertyId id : main_promise_ids())
        if (id != PropertyId::Belief1 && id != PropertyId::Grant1 &&
            report.run_counts.front().held.contains(id))
            parts.push_back(promise_words(id));
    return joined(parts);
}

}  // namespace lockstep::harness
