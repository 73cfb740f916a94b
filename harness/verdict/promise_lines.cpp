#include "harness/verdict/promise_lines.hpp"

#include "core/base/format.hpp"
#include "harness/meters/marks.hpp"
#include "harness/result/effects.hpp"
#include "harness/verdict/harms.hpp"

#include <algorithm>
#include <cstddef>

namespace lockstep::harness {
namespace {

using properties::PromiseId;

bool has_leaders(std::span<const Tally> tallies) {
    return std::ranges::any_of(tallies, [](const Tally& tally) {
        return tally.runs_with_mark(to_string(Mark::LeaderElected)) > 0;
    });
}

/// True if the results come from version 0.7.0 or earlier, which stored no Effect counters.
bool lack_counts(std::span<const Tally> tallies) {
    return effects_of(tallies)[Effect::Runs] == 0 &&
           std::ranges::none_of(tallies, &Tally::has_adversary);
}

std::string evidence_for(std::span<const Tally> tallies, PromiseId id, bool is_fenced) {
    if (id == PromiseId::Exclusion) return "never two holders at once";
    if (id != PromiseId::NoLostUpdate) return risk_text(tallies, id);
    const std::uint64_t late = promise_counts(tallies, id).of_held[Effect::LateWritesRefused];
    const bool accepts = effects_of(tallies)[Effect::RunsWithAcceptedLateWrite] > 0;
    return late == 0 || is_fenced || accepts ? "" : text::counted(late, "late write") + " refused";
}

PromiseLine line_of(std::span<const Tally> tallies, PromiseId id, bool is_fenced) {
    const PromiseCounts counts = promise_counts(tallies, id);
    const PromiseResult result = counts.result();
    const std::string runs = "in " + text::counted(counts[result], "run");
    if (result == PromiseResult::Broken) return {id, result, counts.failures > 0, runs};
    if (result == PromiseResult::Excused) return {id, result, false, "broken " + runs};
    if (result == PromiseResult::NotExercised && lack_counts(tallies))
        return {id, result, false, "unknown, because the results of these runs have no counts"};
    if (result != PromiseResult::Held) return {id, result, false, why_not_tested(counts, id)};
    const std::string evidence = evidence_for(tallies, id, is_fenced);
    return {id, result, false, evidence.empty() ? runs : runs + "; " + evidence};
}

}  // namespace

const char* word_for(PromiseResult result, const char* not_exercised) {
    if (result == PromiseResult::Held) return "held";
    if (result == PromiseResult::Broken) return "broken";
    return result == PromiseResult::Excused ? "excused" : not_exercised;
}

std::string risk_text(std::span<const Tally> tallies, PromiseId id) {
    const bool is_fencing = id == PromiseId::ExclusionUnderFencing;
    if (!is_fencing && id != PromiseId::NoLostGrant) return "";
    const PromiseCounts counts = promise_counts(tallies, id);
    const auto runs = runs_at_risk(
        counts.of_held, is_fencing ? Effect::RunsWithLateWrite : Effect::RunsWithGrantAtRisk);
    if (!runs)
        return is_fencing ? "how often fencing had to act is unknown"
                          : "how often a grant was at risk is unknown";
    const char* maker = has_leaders(tallies) ? "leader" : "server";
    std::string text;
    if (is_fencing)
        text = runs == 0U ? "fencing never had to act"
                          : "fencing had to act in " + text::grouped(*runs);
    else if (runs == 0U)
        text = fmt::format("no grant outlived its {}", maker);
    else
        text = fmt::format("{} had a grant that outlived its {}", text::grouped(*runs), maker);
    const std::uint64_t uncounted =
        counts[PromiseResult::Held] - counts.of_held[Effect::RunsWithRiskCounts];
    if (uncounted == 0) return text;
    return std::ranges::any_of(tallies, &Tally::has_adversary)
               ? fmt::format("{} (not counted in the adversary's {})", text,
                             text::grouped(uncounted))
               : fmt::format("{} (unknown for {})", text, text::grouped(uncounted));
}

std::vector<PromiseLine> promise_lines(std::span<const Tally> tallies, bool of_worker) {
    const PromiseLine fenced = line_of(tallies, PromiseId::ExclusionUnderFencing, true);
    const bool is_fenced = fenced.result == PromiseResult::Held || fenced.has_failed;
    std::vector<PromiseLine> lines{fenced, line_of(tallies, PromiseId::NoLostGrant, is_fenced)};
    for (const PromiseId id : {PromiseId::Exclusion, PromiseId::NoLostUpdate}) {
        PromiseLine line = line_of(tallies, id, is_fenced);
        const bool stands_in =
            !is_fenced && (line.result == PromiseResult::Held || line.has_failed);
        if (stands_in || (id == PromiseId::NoLostUpdate && (of_worker || line.has_failed)))
            lines.push_back(std::move(line));
    }
    return lines;
}

std::vector<std::string> harm_lines(std::span<const Tally> tallies) {
    constexpr std::size_t most_lines = 5;
    const std::vector<Harm> harms = harms_of(tallies);
    std::vector<std::string> lines;
    std::uint64_t rest = 0;
    for (const Harm& harm : harms) {
        if (harms.size() > most_lines && lines.size() == most_lines - 1)
            rest += harm.runs;
        else
            lines.push_back(fmt::format("{}: {}", text::counted(harm.runs, "run"), harm.words));
    }
    if (rest > 0)
        lines.push_back(fmt::format("{}: {} other kinds of failure; --json lists them",
                                    text::counted(rest, "run"), harms.size() - lines.size()));
    return lines;
}

}  // namespace lockstep::harness
