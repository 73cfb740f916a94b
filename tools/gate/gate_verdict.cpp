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

constexpr std::string_view fencing_and_its_needs =
    "fencing, which needs two workers that want the same lock, and a store that checks all tokens";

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
std::string untested_sentence(const KeptPromises& kept, const RunCounts& counts) {
    std::string text;
    if (kept.exclusion != Exclusion::UnderFencing)
        text = counts.held.contains(properties::PropertyId::Fence1)
                   ? " The store checks only the tokens of writes, so an update can still be lost."
                   : fmt::format(" None of them tested {}.", fencing_and_its_needs);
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

/// Counts the runs that broke nothing, but show less than the best ones.
void add_weaker_runs(const RunCounts& counts, std::uint64_t& counted,
                     std::vector<std::string>& all) {
    if (counts.sound.empty()) return;
    const KeptPromises& best = counts.sound.rbegin()->first;
    std::uint64_t less_exclusion = 0;
    std::uint64_t no_grants = 0;
    for (const auto& [kept, runs] : counts.sound)
        if (kept != best) (kept.exclusion < best.exclusion ? less_exclusion : no_grants) += runs;
    if (less_exclusion > 0)
        all.push_back(
            fmt::format("{} broke no promise either, but did not test {}.",
                        further_runs(less_exclusion, counted),
                        best.exclusion == Exclusion::UnderFencing
                            ? fencing_and_its_needs
                            : "exclusion, which needs two workers that want the same lock"));
    if (no_grants > 0)
        all.push_back(
            fmt::format("{} broke no promise either, but could not have shown a lost grant.",
                        further_runs(no_grants, counted)));
}

std::string sum_sentence(const GateReport& report) {
    const std::uint64_t all = all_stages(report).runs;
    const std::uint64_t fixed = totals(report.corpus).runs;
    return fmt::format("That makes {}: {} with new seeds, and {} with the fixed seeds of --corpus.",
                       runs_text(all), grouped(all - fixed), grouped(fixed));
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
                                  assumptions, kept_clause(kept), untested_sentence(kept, counts)));
        counted = runs;
    }
    add_failed_sentence(counts, all);
    add_weaker_runs(counts, counted, all);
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
    if (all.size() > 1) all.push_back(sum_sentence(report));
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
