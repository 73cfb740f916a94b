#include "tools/repro/command/contrast.hpp"

#include "core/base/format.hpp"
#include "harness/explore/settle.hpp"
#include "harness/judge.hpp"
#include "harness/services.hpp"
#include "harness/verdict/tally.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "support/text/text.hpp"
#include "tools/repro/command/contrast_figures.hpp"
#include "tools/repro/narrator.hpp"
#include "tools/repro/story/story_writer.hpp"

#include <algorithm>
#include <tuple>
#include <unistd.h>
#include <utility>

namespace lockstep::repro::command {
namespace {

using harness::Outcome;
using text::Table;
using text::Tone;

/// Returns the violation that a user cares for most, or null. Damage comes before its cause.
const properties::Violation* worst_violation(const Outcome& outcome) {
    using enum properties::PropertyId;
    const auto rank = [](const properties::Violation& one) {
        return std::tuple(one.id != Fence2, one.id != Belief1, one.at);
    };
    const properties::Violation* worst = nullptr;
    for (const properties::Report& report : outcome.reports)
        if (report.first && (worst == nullptr || rank(*report.first) < rank(*worst)))
            worst = &*report.first;
    return worst;
}

bool holds_with_seeds_of_a_gate(const scenario::Scenario& scenario,
                                const std::function<bool()>& stop) {
    constexpr std::uint64_t seeds = 70;
    harness::RunOptions options;
    options.stop = stop;
    harness::Tally tally(scenario.name, demands_of(scenario, harness::Origin::Borrowed));
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        const Outcome outcome = harness::run(scenario, seed, options);
        if (outcome.end != harness::End::Finished || worst_violation(outcome) != nullptr)
            return false;
        tally.add(outcome);
    }
    harness::OverallVerdict verdict = why_runs_are_inconclusive(tally);
    settle(std::span(&tally, 1), nullptr).add_to(verdict);
    return verdict.has_passed();
}

Table::Cell result_cell(const ContrastRun& run, const Outcome& outcome,
                        const std::function<bool()>& stop) {
    if (const properties::Violation* violation = worst_violation(outcome))
        return {harness::failure_name(violation->id, violation->kind), Tone::Bad};
    if (outcome.end != harness::End::Finished) return {"did not finish", Tone::Warn};
    using enum ContrastRun::Safety;
    if (run.safety == Tested ||
        (run.safety == Claimed && holds_with_seeds_of_a_gate(run.scenario, stop)))
        return {"safe", Tone::Good};
    return {"no harm in this run"};
}

std::vector<Table::Cell> row_of_figures(const Claim& claim, const ContrastRun& run,
                                        std::uint64_t seed, harness::RunOptions options) {
    ContrastMeter meter(harness::resolve(run.scenario, seed));
    options.observer = &meter;
    options.observe_io = true;
    const Outcome outcome = harness::run(run.scenario, seed, options);
    std::vector<Table::Cell> row{{text::printable(run.label)}};
    for (const std::string& figure : claim.figures)
        row.push_back({contrast_figure(figure, outcome, meter.counts())});
    row.push_back(result_cell(run, outcome, options.stop));
    return row;
}

std::vector<Table::Cell> row_with_point(const ContrastRun& run, std::uint64_t seed,
                                        harness::RunOptions options) {
    options.keep_log = true;
    const Outcome outcome = harness::run(run.scenario, seed, options);
    const scenario::Resolved settings = harness::resolve(run.scenario, seed);
    std::string point;
    if (const properties::Violation* violation = worst_violation(outcome)) {
        point = explain(outcome, settings, *violation).harm;
    } else {
        StoryWriter writer(outcome, settings.plan, {.paint = {}, .is_short = true});
        for (const harness::LoggedEvent& logged : outcome.log) writer.hear(logged);
        (void)writer.finish();
        point = writer.point();
    }
    return {{text::printable(run.label)},
            result_cell(run, outcome, options.stop),
            {text::printable(point)}};
}

}  // namespace

Result<std::vector<ContrastRun>> load_contrasts(const Claim& claim,
                                                const std::string& own_scenario) {
    std::vector<ContrastRun> runs;
    if (claim.contrasts.empty()) return runs;
    std::vector<Contrast> all{{claim.label.empty() ? "the run above" : claim.label, "", {}}};
    all.append_range(claim.contrasts);
    for (const Contrast& one : all) {
        auto loaded =
            harness::load_scenario(one.scenario.empty() ? own_scenario : one.scenario, one.sets);
        if (!loaded)
            return Error{fmt::format("claim.contrast \"{}\": {}", one.label,
                                     harness::error_text(loaded.error())),
                         own_scenario};
        runs.push_back({one.label, std::move(loaded).value()});
    }
    for (const std::string& label : claim.safe) {
        const auto row = std::ranges::find(runs, label, &ContrastRun::label);
        if (row == runs.end())
            return Error{
                fmt::format("claim.safe: found \"{}\"; expected the label of a row", label),
                own_scenario};
        row->safety = harness::is_scenario_path(own_scenario) ? ContrastRun::Safety::Claimed
                                                              : ContrastRun::Safety::Tested;
    }
    return runs;
}

std::string contrast_text(const Claim& claim, const std::vector<ContrastRun>& runs,
                          std::uint64_t seed, const std::function<bool()>& stop,
                          std::size_t width) {
    if (runs.empty()) return "";
    std::vector<Table::Align> columns{Table::Align::Left};
    std::vector<Table::Cell> headings{{"contrast", Tone::Strong}};
    for (const std::string& figure : claim.figures) {
        columns.push_back(Table::Align::Right);
        headings.push_back({std::string(contrast_figure_heading(figure)), Tone::Strong});
    }
    headings.push_back({"result", Tone::Strong});
    if (claim.figures.empty()) headings.push_back({"what happened", Tone::Strong});
    columns.resize(headings.size(), Table::Align::Left);
    Table table(columns);
    table.row(headings);
    harness::RunOptions options;
    options.stop = stop;
    for (const ContrastRun& run : runs)
        table.row(claim.figures.empty() ? row_with_point(run, seed, options)
                                        : row_of_figures(claim, run, seed, options));
    const std::string note =
        claim.note.empty() ? ""
                           : "  " + text::wrapped(text::printable(claim.note), 2, width) + "\n\n";
    return "\n" + note + table.text(text::paint_for(STDOUT_FILENO), "  ", width);
}

}  // namespace lockstep::repro::command
