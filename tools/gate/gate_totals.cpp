#include "tools/gate/gate_totals.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"

#include <algorithm>
#include <string_view>

namespace lockstep::gate {
namespace {

std::string wall_text(std::chrono::milliseconds time) {
    return time < std::chrono::minutes(1) ? text::span_text(milliseconds(time.count()))
                                          : text::long_span_text(milliseconds(time.count()));
}

constexpr std::string_view mixed_runs = "mixed runs";

}  // namespace

bool has_used_budget(const GateReport& report) {
    return report.elapsed >= report.budget * 9 / 10;
}

std::string why_it_ended(const GateReport& report) {
    const StageCount all = all_stages(report);
    if (report.interrupted) return "it was interrupted";
    const std::string budget = "the budget of " + wall_text(report.budget);
    if (all.out_of_time && has_used_budget(report)) return budget + " cut it short";
    if (all.out_of_time) {
        const auto is_own_cut = [](const StageCount& stage) {
            return stage.out_of_time && stage.name != mixed_runs;
        };
        return std::ranges::any_of(stage_counts(report), is_own_cut)
                   ? "the search ended early, to leave a part of " + budget + " for its failures"
                   : "the mixed runs have used up their share of " + budget;
    }
    if (!report.all.exploration.given_up.empty()) return "a run had no result in time";
    if (all.runs < all.planned) return "it stopped early, because a failure blocks the change";
    return report.budget.count() > 0 ? budget + " was enough" : "it had no time limit";
}

std::vector<StageCount> stage_counts(const GateReport& report) {
    const harness::Totals corpus = harness::totals(report.corpus);
    const harness::Totals fresh = harness::totals(report.fresh);
    const std::uint64_t scenarios = report.own_scenarios();
    std::vector<StageCount> stages{
        {"corpus", corpus.runs, report.corpus_seeds * scenarios, corpus.failed,
         report.corpus.exploration.out_of_time},
        {"fresh seeds", fresh.runs - report.swarm.done - report.adversary.done,
         report.fresh_seeds * scenarios - report.spared_fresh_runs,
         fresh.failed - report.swarm_failed - report.adversary_failed,
         report.fresh.exploration.out_of_time}};
    if (report.adversary.total > 0)
        stages.insert(stages.begin(), {"adversary", report.adversary.done, report.adversary.total,
                                       report.adversary_failed, report.adversary.out_of_time});
    if (report.swarm.total > 0)
        stages.push_back({"swarm seeds", report.swarm.done, report.swarm.total, report.swarm_failed,
                          report.swarm.out_of_time});
    if (const harness::Totals further = harness::totals(report.further); further.runs > 0)
        stages.push_back({"further seeds", further.runs, further.runs, further.failed, false});
    if (const auto& mixed = report.change.upgrades; mixed && mixed->planned > 0)
        stages.insert(stages.begin(), {std::string(mixed_runs), mixed->runs, mixed->planned,
                                       mixed->failed, mixed->out_of_time});
    return stages;
}

StageCount all_stages(const GateReport& report) {
    StageCount all;
    all.out_of_time = report.ran_twice < report.sampled && !report.interrupted;
    for (const StageCount& stage : stage_counts(report)) {
        all.runs += stage.runs;
        all.planned += stage.planned;
        all.failed += stage.failed;
        all.out_of_time = all.out_of_time || stage.out_of_time;
    }
    return all;
}

std::string runs_sentence(const GateReport& report) {
    const StageCount all = all_stages(report);
    const bool is_whole = !report.interrupted && !all.out_of_time && all.runs >= all.planned;
    const std::string why = is_whole ? "" : "; " + why_it_ended(report);
    if (verdict_of(report).has_failed())
        return fmt::format(
            "{}: {} of {} failed{}{}", wall_text(report.elapsed), text::grouped(all.failed),
            text::counted(all.runs, "run"),
            std::ranges::any_of(report.regressions, failed)
                ? all.failed > 0 ? ", and so did a regression" : ", but a regression did"
                : "",
            why);
    return fmt::format("{} of {} planned runs in {}{}", text::grouped(all.runs),
                       text::grouped(all.planned), wall_text(report.elapsed), why);
}

std::string seeds_sentence(const std::string& base, const std::string& base_from) {
    if (base_from.empty()) return "";
    if (base_from == "nothing")
        return "the same as in every gate, because this folder has no git commit; for new ones, "
               "add "
               "--base with any new text";
    if (base_from == "--base") return "chosen by --base " + text::shell_word(base);
    return fmt::format("new for this commit{}; to repeat them, add --base {}",
                       base_from == "git" ? "" : " (" + base_from + ")", text::shell_word(base));
}

std::string regressions_sentence(const GateReport& report) {
    if (report.regressions.empty()) return report.regressions_note;
    std::size_t fixed = 0;
    std::size_t examples = 0;
    std::size_t unfinished = 0;
    std::size_t unsearched = 0;
    for (const GateRegression& one : report.regressions) {
        if (one.result == GateRegression::Result::Held) ++(one.must_fail ? examples : fixed);
        if (!has_result(one)) ++unfinished;
        if (one.lacks_search) ++unsearched;
    }
    const std::size_t all = report.regressions.size();
    if (unfinished == all && report.interrupted) return "none was replayed before the interruption";
    std::vector<std::string> parts{fmt::format("{} of {} passed", fixed + examples, all)};
    if (examples > 0)
        parts.back() += fmt::format(", including {} whose scenario{} must keep showing a failure",
                                    examples, examples == 1 ? "" : "s");
    if (unfinished > 0) parts.push_back(fmt::format("{} did not run to the end", unfinished));
    if (unsearched > 0)
        parts.push_back(fmt::format(
            "for {}, no other seeds were tried, because the gate has failed already", unsearched));
    return joined(parts, "; ");
}

std::string search_sentence(const GateReport& report) {
    std::chrono::microseconds all{1};
    for (const ServiceTime& one : report.service_times) all += one.time;
    std::chrono::microseconds random{0};
    std::string runs;
    for (const RandomSearch& search : report.searches) {
        random += search.time;
        runs += fmt::format(
            "{}{} {}of {}{}", runs.empty() ? "" : ", ", text::grouped(search.runs),
            runs.empty() ? "new runs " : "", search.name,
            search.least > 0 ? fmt::format(" ({} needed)", text::grouped(search.least)) : "");
    }
    if (runs.empty()) return "none: no scenario draws random faults";
    return fmt::format("{}% of the processor time: {}", random * 100 / all, runs);
}

std::string shares_sentence(const GateReport& report) {
    constexpr std::size_t named = 2;
    std::vector<ServiceTime> shown;
    std::chrono::microseconds all{0};
    for (const ServiceTime& one : report.service_times) {
        all += one.time;
        if (shown.size() <= named)
            shown.push_back(one);
        else
            shown.back() = {"others", shown.back().time + one.time};
    }
    if (shown.size() < 2 || all.count() == 0) return "";
    std::string shares;
    for (const ServiceTime& one : shown)
        shares += fmt::format("{}{} {}%", shares.empty() ? "" : ", ", one.service,
                              (one.time * 100 + all / 2) / all);
    return fmt::format("{} of {} of processor time", shares,
                       wall_text(std::chrono::duration_cast<std::chrono::milliseconds>(all)));
}

std::vector<DistinctFailure> distinct_failures(const GateReport& report,
                                               std::optional<std::size_t> subject) {
    std::vector<DistinctFailure> all;
    for (const bool blocking : {true, false})
        for (std::size_t i = 0; i < report.failures.size(); ++i) {
            const GateFailure& one = report.failures[i];
            if (blocks(one.standing) != blocking || (subject && one.subject != subject)) continue;
            auto same = std::ranges::find(all, one.why, [&](const DistinctFailure& other) {
                return report.failures[other.shown].why;
            });
            if (same == all.end()) same = all.insert(same, {i, 0, {}});
            same->runs += one.runs;
            const std::string& scenario = report.all.tallies[one.subject].scenario();
            if (!std::ranges::contains(same->scenarios, scenario))
                same->scenarios.push_back(scenario);
        }
    return all;
}

std::string reproduce_needs(const GateReport& report, const GateFailure& failure) {
    return failure.subject < report.reproduce_needs.size() ? report.reproduce_needs[failure.subject]
                                                           : "";
}

std::vector<std::string> failure_sentences(const GateReport& report) {
    std::vector<std::string> lines;
    const std::vector<DistinctFailure> all = distinct_failures(report);
    // The last line of a failed gate already counts the runs of its only failure.
    const bool counts = all.size() > 1 || !verdict_of(report).has_failed();
    for (const DistinctFailure& distinct : all) {
        const GateFailure& one = report.failures[distinct.shown];
        const std::size_t others = distinct.scenarios.size() - 1;
        const std::string elsewhere = others == 0 ? ""
                                      : others == 1
                                          ? " and " + distinct.scenarios.back()
                                          : fmt::format(" and {} other scenarios", others);
        lines.push_back(fmt::format("{}: {} in {}{} (seed {}){}", to_string(one.standing),
                                    repro::to_string(one.why),
                                    counts ? text::counted(distinct.runs, "run") + " of " : "",
                                    distinct.scenarios.front(), one.seed, elsewhere));
    }
    for (const GateRegression& one : report.regressions)
        if (failed(one))
            lines.push_back(fmt::format("{}: the regression {} {}", to_string(one.standing),
                                        one.file, to_string(one.result)));
    return lines;
}

}  // namespace lockstep::gate
