#include "harness/report/batch.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/demands/warnings.hpp"
#include "harness/report/kind_list.hpp"
#include "harness/verdict/failure_kinds.hpp"
#include "harness/verdict/figure_lines.hpp"
#include "harness/verdict/promises.hpp"
#include "harness/verdict/result_lines.hpp"
#include "harness/verdict/run_text.hpp"
#include "scenarios/format/resolve.hpp"

#include <algorithm>
#include <map>
#include <string_view>

namespace lockstep::harness {
namespace {

using properties::PropertyId;
using Align = text::Table::Align;
using Cell = text::Table::Cell;

/// The number of failures that --verbose prints for a scenario. The first failure of each kind is
/// always printed, even beyond this number.
constexpr std::size_t failures_printed = 5;

Cell heading(std::string_view text) {
    return {std::string(text), text::Tone::Faint};
}
Cell number(std::uint64_t n, text::Tone tone_if_any = text::Tone::Plain) {
    return {text::grouped(n), n > 0 ? tone_if_any : text::Tone::Plain};
}

/// If there are more scenarios, the table lists all of them only with --verbose.
constexpr std::size_t scenarios_shown = 10;

/// Returns true if a reader must look at the scenario: it failed, or its result is inconclusive.
bool stands_out(const SettledBatch& batch, const Tally& tally) {
    const auto subject = static_cast<std::size_t>(&tally - batch.tallies.data());
    return tally.failed() > 0 || (!batch.shard && !doubts_of(batch, subject).empty());
}

/// Returns a line for a property that the scenario violates on purpose: how often it did so.
Cell intended(const Tally& tally, PropertyId id) {
    const PropertyTally& property = tally.verdicts(id);
    if (property.violated == 0)
        return {fmt::format("{} ({}) NEVER REPRODUCED, although this scenario intends it",
                            failure_name(id), properties::code_of(id)),
                text::Tone::Bad};
    std::string text = fmt::format("{} ({}) reproduced in {} of {} runs, as this scenario intends",
                                   failure_name(id, property.first_kind), properties::code_of(id),
                                   text::grouped(property.violated), text::grouped(tally.runs()));
    const auto updates = tally.marks().find("write-accepted");
    if (id == PropertyId::Fence2 && updates != tally.marks().end())
        text += fmt::format(": {} of {} updates", text::grouped(property.violations),
                            text::grouped(updates->second.times));
    return {std::move(text), text::Tone::Warn};
}

std::string scenario_table(const SettledBatch& batch, const text::Printing& how, bool all) {
    const std::size_t columns = how.verbose ? 8 : 6;
    std::vector<Align> aligned(columns, Align::Right);
    aligned.front() = Align::Left;
    text::Table table(std::move(aligned));
    const auto add_row = [&](std::vector<Cell> cells) {
        // Steps and marks are for contributors.
        if (!how.verbose) cells = {cells[0], cells[1], cells[2], cells[3], cells[5], cells[7]};
        table.row(std::move(cells));
    };
    add_row({heading("scenario"), heading("runs"), heading("as expected"), heading("failed"),
             heading("steps"), heading("simulated"), heading("marks"), heading("faults")});
    all = all || batch.tallies.size() <= scenarios_shown;
    if (!all && std::ranges::none_of(batch.tallies,
                                     [&](const Tally& tally) { return stands_out(batch, tally); }))
        return "";
    std::size_t inconclusive = 0;
    for (const Tally& tally : batch.tallies) {
        if (!all && !stands_out(batch, tally)) continue;
        // The line `scenarios` counts them all.
        if (!all && tally.failed() == 0 && ++inconclusive > scenarios_shown / 2) continue;
        std::uint64_t faults = 0;
        for (const auto& [kind, fault] : tally.faults()) faults += fault.started;
        const auto reached = tally.marks_reached();
        const auto required = tally.marks_required();
        add_row({{tally.scenario(), text::Tone::Strong},
                 number(tally.runs()),
                 number(tally.as_expected(), text::Tone::Good),
                 number(tally.failed(), text::Tone::Bad),
                 number(tally.steps()),
                 {text::long_span_text(tally.simulated())},
                 {fmt::format("{}/{}", reached, required),
                  reached < required ? text::Tone::Bad : text::Tone::Plain},
                 number(faults)});
        for (const std::string& what : tally.demands().not_required)
            table.note({what, text::Tone::Faint});
        for (const PropertyId id : tally.demands().violated) table.note(intended(tally, id));
    }
    return table.text(how.paint, "  ", how.width);
}

std::string fault_table(const Batch& batch, const text::Printing& how) {
    const auto all = fault_rows(batch);
    if (all.empty()) return "";
    text::Table table({Align::Left, Align::Right, Align::Right, Align::Right});
    table.row({heading("fault"), heading("planned"), heading("fired"), heading("missed")});
    for (const auto& [kind, fault] : all)
        table.row({{kind},
                   number(fault.planned),
                   {text::grouped(fault.started),
                    fault.started == 0 && fault.planned > 0 ? text::Tone::Bad : text::Tone::Plain},
                   number(fault.missed)});
    std::string out = "\n" + table.text(how.paint, "  ", how.width);
    std::vector<std::string> roles;
    for (const auto& [role, hits] : role_rows(batch))
        roles.push_back(fmt::format("{} {}", role, text::grouped(hits)));
    if (!roles.empty())
        out +=
            "  " + text::wrapped("faults that hit a role: " + joined(roles), 2, how.width) + "\n";
    const TriggerCount triggers = trigger_row(batch);
    if (triggers.waited > 0)
        out +=
            fmt::format("  faults that waited for a trigger: {}, trigger met: {}, never met: {}\n",
                        text::grouped(triggers.waited), text::grouped(triggers.met),
                        text::grouped(triggers.waited - triggers.met));
    return out;
}

std::string mark_table(const Batch& batch, const text::Printing& how) {
    const auto rows = mark_rows(batch);
    if (rows.empty()) return "";
    text::Table table({Align::Left, Align::Right, Align::Right, Align::Right, Align::Left});
    table.row({heading("mark"), heading("times"), heading("in runs"), heading("in scenarios"),
               heading("")});
    for (const auto& [mark, row] : rows) {
        const bool lacking = !row.lacking.empty();
        table.row({{mark, lacking ? text::Tone::Bad : text::Tone::Plain},
                   number(row.times),
                   number(row.runs),
                   number(row.scenarios),
                   {row.required > 0 ? fmt::format("required by {}", row.required) : "",
                    text::Tone::Faint}});
        if (lacking) table.note({"NEVER REACHED by " + joined(row.lacking), text::Tone::Bad});
    }
    return "\n" + table.text(how.paint, "  ", how.width);
}

std::string property_table(const Batch& batch, const text::Printing& how) {
    text::Table table({Align::Left, Align::Left, Align::Right, Align::Right, Align::Right,
                       Align::Right, Align::Right, Align::Right});
    table.row({heading("property"), heading(""), heading("held"), heading("violated"),
               heading("excused"), heading("not exercised"), heading("conclusive"),
               heading("checks")});
    for (const PropertyId id : properties::all_properties()) {
        const auto [sum, intended] = property_row(batch, id);
        const bool never = sum.held + sum.violated == 0;
        const auto& property = properties::describe(id);
        table.row({{std::string(property.code), never ? text::Tone::Warn : text::Tone::Plain},
                   {std::string(property.name)},
                   number(sum.held),
                   {text::grouped(sum.violated), sum.violated > intended ? text::Tone::Bad
                                                 : sum.violated > 0      ? text::Tone::Warn
                                                                         : text::Tone::Plain},
                   number(sum.excused),
                   number(sum.not_exercised),
                   number(sum.judged),
                   number(sum.checks)});
        for (const auto& [assumption, runs] : sum.excused_by)
            table.note({fmt::format("excused by {}: {}", assumption, text::grouped(runs)),
                        text::Tone::Faint});
    }
    return "\n" + table.text(how.paint, "  ", how.width);
}

std::string scenarios_text(const SettledBatch& batch) {
    std::size_t failed = 0;
    std::size_t inconclusive = 0;
    for (const Tally& tally : batch.tallies) {
        if (tally.failed() > 0)
            ++failed;
        else if (stands_out(batch, tally))
            ++inconclusive;
    }
    const std::size_t all = batch.tallies.size();
    const auto idle = static_cast<std::size_t>(std::ranges::count(batch.tallies, 0U, &Tally::runs));
    return fmt::format("{} of {} as expected", all - failed - idle, all) +
           (inconclusive > 0 ? fmt::format(", {} of them inconclusive", inconclusive) : "");
}

std::string overview_line(const ResultLine& line, const text::Printing& how) {
    if (line.text.empty()) return "";
    return fmt::format("  {}  {}\n",
                       how.paint(line.tone == text::Tone::Plain ? text::Tone::Faint : line.tone,
                                 fmt::format("{:<9}", line.label)),
                       text::wrapped(line.text, 13, how.width));
}

std::string figures_text(const Tally& tally, const text::Printing& how) {
    std::string out;
    for (const auto& [label, text] : figure_lines(tally.figures()))
        out += overview_line({label, text}, how);
    return out;
}

/// Gives the promises and the figures of each scenario.
std::string scenario_answers(const Batch& batch, const text::Printing& how) {
    std::string out;
    for (const Tally& tally : batch.tallies) {
        const std::string lines =
            overview_line({"held", held_text(tally)}, how) + figures_text(tally, how);
        if (!lines.empty())
            out += "\n" + overview_line({"scenario", tally.scenario()}, how) + lines;
    }
    return out;
}

std::string overview(const SettledBatch& batch, const text::Printing& how,
                     const std::string& subject) {
    std::string out = overview_line({"tested", subject}, how);
    // The table of scenarios is shown unless there are many.
    if (batch.tallies.size() > scenarios_shown)
        out += overview_line({"scenarios", scenarios_text(batch)}, how);
    if (totals(batch).runs == 0) return out;
    out += overview_line(faults_line(batch.tallies), how);
    if (totals(batch).failed > 0 && !how.verbose) return out;
    for (const ResultLine& line : held_lines(batch.tallies)) out += overview_line(line, how);
    if (batch.tallies.size() > 1) out += overview_line(intended_line(batch.tallies), how);
    out += overview_line(excused_line(batch.tallies), how);
    out += overview_line(price_line(batch.tallies), how);
    // A sum over different workloads and services would mean nothing.
    if (!how.verbose && batch.tallies.size() == 1) out += figures_text(batch.tallies.front(), how);
    return out;
}

std::string failure_text(const Tally& tally, const Failure& failure, const Repeat& repeat,
                         const text::Printing& how) {
    std::string out;
    const std::string head =
        how.paint(text::Tone::Bad, fmt::format("FAIL  {} seed {}", tally.scenario(), failure.seed));
    if (failure.end != End::Finished)
        out += fmt::format("{}  {}: {}\n", head, failure.end == End::Stuck ? "stuck" : "crashed",
                           failure.end_detail);
    for (const auto& report : failure.violated) {
        const auto& property = properties::describe(report.id);
        out += fmt::format("{}  {} {}\n", head, property.code, property.name);
        if (report.first)
            out += fmt::format(
                "      {}\n",
                text::wrapped(fmt::format("at {}: {}", text::seconds_text(report.first->at.ns),
                                          report.first->evidence),
                              6, how.width));
    }
    return out + fmt::format("      reproduce: {}\n", repeat_command(repeat, failure.seed));
}

std::string failures_text(const Batch& batch, const text::Printing& how) {
    if (const auto kinds = kinds_in(batch); are_many(kinds, batch) && !how.verbose)
        return kinds_text(kinds, batch, how);
    std::string out;
    for (std::size_t i = 0; i < batch.tallies.size(); ++i) {
        const Tally& tally = batch.tallies[i];
        const auto failures = varied_failures(tally, how.verbose ? failures_printed : 1);
        const std::size_t printed = failures.size();
        for (const Failure* failure : failures)
            out += failure_text(tally, *failure, batch.repeats[i], how);
        if (tally.failed() > printed)
            out += fmt::format("      further failed runs of {}: {}\n", tally.scenario(),
                               text::grouped(tally.failed() - printed));
    }
    return out;
}

std::string end_line(const Batch& batch, Status status, const text::Printing& how) {
    const Exploration& exploration = batch.exploration;
    const auto [runs, failed, steps, simulated, further] = totals(batch);
    const auto ms = std::max<std::int64_t>(exploration.elapsed.count(), 1);
    std::string how_it_went = how.paint(text::Tone::Good, "all as expected");
    if (status == Status::Failed)
        how_it_went =
            how.paint(text::Tone::Bad,
                      fmt::format("{} of {} FAILED", text::grouped(failed), text::grouped(runs)));
    else if (status == Status::Undecided)
        how_it_went = how.paint(text::Tone::Warn, "undecided");
    else if (status == Status::Inconclusive)
        how_it_went = how.paint(text::Tone::Bad, "as expected, but inconclusive (see above)");
    // Count only new runs: stored results of an earlier exploration took no time in this one.
    const std::uint64_t new_runs = runs - std::min(runs, exploration.resumed);
    const std::uint64_t new_steps = steps - std::min(steps, exploration.resumed_steps);
    std::string out =
        fmt::format("{} runs: {}; {} simulated in {} ({} runs/s", text::grouped(runs), how_it_went,
                    text::long_span_text(simulated), text::span_text(milliseconds(ms)),
                    text::grouped(new_runs * 1'000 / static_cast<std::uint64_t>(ms)));
    if (how.verbose)
        out += fmt::format(", {} steps/s, plan epoch {}",
                           text::grouped(new_steps * 1'000 / static_cast<std::uint64_t>(ms)),
                           scenario::plan_epoch);
    out += ")\n";
    if (exploration.interrupted)
        out += fmt::format("interrupted: {} of {} runs had finished\n",
                           text::grouped(exploration.done), text::grouped(exploration.total));
    if (exploration.ended_early)
        out += fmt::format("--fail-fast: ended after {} of {} runs\n", text::grouped(runs),
                           text::grouped(exploration.total));
    if (exploration.out_of_time)
        out += fmt::format("the budget is used up: {} of {} runs had finished\n",
                           text::grouped(exploration.done), text::grouped(exploration.total));
    return out;
}

std::string notes_text(const SettledBatch& batch, const text::Printing& how) {
    std::string out = overview_line({"note", further_runs_text(batch)}, how);
    if (batch.shard) return out;
    std::string unchecked;
    for (const std::string& line : unchecked_demands(batch, batch.settled))
        unchecked += how.paint(text::Tone::Warn, "not checked  ") +
                     text::wrapped(line, 13, how.width) + "\n";
    if (how.verbose || unchecked.empty()) return out + unchecked;
    if (totals(batch).failed > 0) return out;
    return out + overview_line({"note", "some demands were not checked (--verbose lists them)",
                                text::Tone::Warn},
                               how);
}

}  // namespace

SettledBatch settle(Batch batch, const FurtherRuns* further) {
    Settled settled = settle(batch.tallies, further);
    SettledBatch whole{std::move(batch), std::move(settled)};
    if (further != nullptr) whole.warnings = author_warnings(further->scenarios, whole);
    return whole;
}

std::vector<std::string> author_warnings(std::span<const scenario::Scenario> scenarios,
                                         const Batch& batch) {
    std::vector<std::string> all;
    for (std::size_t i = 0; i < std::min(scenarios.size(), batch.tallies.size()); ++i)
        for (const std::string& warning : author_warnings(scenarios[i], batch.tallies[i], true))
            all.push_back(batch.tallies[i].scenario() + ": " + warning);
    return all;
}

std::vector<std::string> doubts_of(const SettledBatch& batch, std::size_t subject) {
    std::vector<std::string> all =
        why_runs_are_inconclusive(batch.tallies[subject]).texts(Status::Inconclusive);
    if (!batch.shard) all.append_range(batch.settled.inconclusive_reasons(subject));
    return all;
}

std::vector<std::string> unchecked_demands(const Batch& batch, const Settled& settled) {
    std::vector<std::string> lines;
    for (std::size_t i = 0; i < batch.tallies.size(); ++i)
        if (const auto demands = settled.not_checked(i); !demands.empty())
            lines.push_back(batch.tallies[i].scenario() + ": " + joined(demands));
    return lines;
}

std::string further_runs_text(const Batch& batch) {
    const std::uint64_t runs = totals(batch).further;
    if (runs == 0) return "";
    return fmt::format("added {}, because the other runs had not met all demands",
                       text::counted(runs, "fixed seed"));
}

std::string batch_text(const SettledBatch& batch, const text::Printing& how,
                       const std::string& subject) {
    std::string out = scenario_table(batch, how, how.verbose);
    if (how.verbose)
        out += scenario_answers(batch, how) + fault_table(batch, how) + mark_table(batch, how) +
               property_table(batch, how);
    if (!out.empty()) out += "\n";
    out +=
        overview(batch, how, subject) + notes_text(batch, how) + "\n" + failures_text(batch, how);
    for (const GivenUp& seed : batch.exploration.given_up)
        out += how.paint(text::Tone::Warn,
                         fmt::format("GAVE UP  {} seed {}: no result within the time limit",
                                     batch.tallies[seed.subject].scenario(), seed.seed)) +
               "\n      reproduce: " + repeat_command(batch.repeats[seed.subject], seed.seed) +
               "\n";
    const OverallVerdict verdict = verdict_of(batch);
    const std::vector<std::string> doubts = verdict.texts(Status::Inconclusive);
    if (OverallVerdict open; !batch.shard && !verdict.has_failed()) {
        batch.settled.add_to(open);
        for (const std::string& text : open.texts(Status::Undecided))
            out += how.paint(text::Tone::Warn, "UNDECIDED  " + text) + "\n";
    }
    const std::size_t shown =
        how.verbose ? doubts.size() : std::min(doubts.size(), scenarios_shown);
    for (std::size_t i = 0; i < shown; ++i)
        out += how.paint(text::Tone::Bad, "INCONCLUSIVE  " + doubts[i]) + "\n";
    if (shown < doubts.size())
        out += fmt::format("              and {} more reasons, which --verbose lists\n",
                           doubts.size() - shown);
    if (batch.shard)
        return out + end_line(batch, verdict.status(), how) +
               fmt::format(
                   "part {}: `merge` will check whether marks, faults and expected violations "
                   "occurred often enough in all parts together\n",
                   to_string(*batch.shard));
    if (!doubts.empty() && batch.is_merged)
        out += "              `merge` adds no runs. If this is only rare, explore more seeds\n";
    out += end_line(batch, verdict.status(), how);
    for (const Tally& tally : batch.tallies)
        if (const std::string warning = warning_of(tally); !warning.empty())
            out += how.paint(text::Tone::Warn, "warning  ") +
                   text::wrapped(fmt::format("{}: {}", tally.scenario(), warning), 9, how.width) +
                   "\n";
    for (const std::string& warning : batch.warnings)
        out +=
            how.paint(text::Tone::Warn, "warning  ") + text::wrapped(warning, 9, how.width) + "\n";
    return out;
}

PropertyRow property_row(const Batch& batch, properties::PropertyId id) {
    PropertyRow row;
    for (const Tally& tally : batch.tallies) {
        const auto& one = tally.verdicts(id);
        row.sum += one;
        if (tally.demands().expects(id)) row.intended += one.violated;
    }
    return row;
}

std::map<std::string, MarkRow> mark_rows(const Batch& batch) {
    std::map<std::string, MarkRow> rows;
    for (const Tally& tally : batch.tallies) {
        for (const auto& [mark, count] : tally.marks()) {
            if (!count.required && count.runs == 0) continue;
            MarkRow& row = rows[mark];
            row.scenarios += count.runs > 0 ? 1 : 0;
            row.runs += count.runs;
            row.times += count.times;
            row.required += count.required ? 1 : 0;
            if (count.required && count.runs == 0) row.lacking.push_back(tally.scenario());
        }
    }
    return rows;
}

std::map<std::string, FaultTally> fault_rows(const Batch& batch) {
    std::map<std::string, FaultTally> rows;
    for (const Tally& tally : batch.tallies)
        for (const auto& [kind, fault] : tally.faults()) rows[kind] += fault;
    return rows;
}

std::map<std::string, std::uint64_t> role_rows(const Batch& batch) {
    std::map<std::string, std::uint64_t> rows;
    for (const Tally& tally : batch.tallies)
        for (const auto& [role, hits] : tally.roles()) rows[role] += hits;
    return rows;
}

TriggerCount trigger_row(const Batch& batch) {
    TriggerCount sum;
    for (const Tally& tally : batch.tallies) {
        sum.waited += tally.triggers().waited;
        sum.met += tally.triggers().met;
    }
    return sum;
}

Totals totals(const Batch& batch) {
    Totals sum;
    for (const Tally& tally : batch.tallies) {
        sum.runs += tally.runs();
        sum.failed += tally.failed();
        sum.steps += tally.steps();
        sum.simulated += tally.simulated();
        sum.further += tally.further_runs();
    }
    return sum;
}

OverallVerdict verdict_of(const Exploration& exploration) {
    OverallVerdict verdict;
    if (exploration.interrupted) verdict.add(Status::Undecided, "interrupted");
    for (const GivenUp& one : exploration.given_up)
        verdict.add(Status::Undecided, fmt::format("seed {} had no result", one.seed));
    return verdict;
}

OverallVerdict verdict_of(const SettledBatch& batch) {
    OverallVerdict verdict = verdict_of(batch.exploration);
    if (totals(batch).runs == 0) verdict.add(Status::Undecided, "no run has finished");
    for (const Tally& tally : batch.tallies) {
        verdict.merge(failures_of(tally), tally.scenario() + ": ");
        verdict.merge(why_runs_are_inconclusive(tally), tally.scenario() + ": ");
    }
    if (!batch.shard) batch.settled.add_to(verdict);
    return verdict;
}

}  // namespace lockstep::harness
