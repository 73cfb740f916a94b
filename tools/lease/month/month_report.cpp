#include "tools/lease/month/month_report.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/verdict/result_lines.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "support/text/lists.hpp"
#include "tools/lease/month/month_choice.hpp"
#include "tools/lease/scenario/scenario_figures.hpp"
#include "tools/lease/settings/amounts.hpp"

#include <algorithm>
#include <map>

namespace lockstep::lease::month {
namespace {

double error_of(const Estimate& figure) {
    return figure.interval.high - figure.value;
}

std::vector<std::string> figure_cells(const RowMonth& month) {
    const Estimate& count = month.interruptions;
    return {count.interval.high == 0
                ? "0"
                : fmt::format("{} ±{}", number_text(count.value), number_text(error_of(count))),
            cost_text(month.blocked.value),
            cost_text(month.stalled.value),
            cost_text(month.cost.value) +
                (month.cost.value == 0
                     ? ""
                     : fmt::format(" ±{:.0f}%", 100 * error_of(month.cost) / month.cost.value)),
            survived_text(in_seconds(month.survived)),
            month.takeover ? fmt::format("{:.1f} s", month.takeover->value) : "-",
            month.renewals ? number_text(month.renewals->value) + "/s" : "-"};
}

SweepView::Line line_of(const LeaseRow& row) {
    SweepView::Line line{&row, {fmt::format("{:g} s", in_seconds(row.setting.lease))}};
    if (row.month && row.month->is_known()) line.cells.append_range(figure_cells(*row.month));
    line.cells.resize(8, "-");
    if (row.failure)
        line.cells.emplace_back("FAILED");
    else if (row.month && row.month->is_chosen)
        line.cells.emplace_back("<- chosen");
    else if (row.month && std::ranges::contains(row.month->targets, Proof::Missed))
        line.cells.emplace_back("misses a target");
    else if (row.month && std::ranges::contains(row.month->targets, Proof::Open))
        line.cells.emplace_back("may miss a target");
    line.cells.resize(9);
    if (!row.month) return line;
    for (const CellMonth& cell : row.month->cells)
        if (cell.figures.cost.value > 0)
            line.details.push_back(fmt::format(
                "fault[{}] of {}, {}: {} a month cost {}, by {}", cell.fault + 1,
                scenario::text_of(scenario::DurationRange{cell.shortest / million * million,
                                                          cell.longest / million * million}),
                role_words.at(static_cast<std::size_t>(cell.role)), number_text(cell.incidents),
                cost_text(cell.figures.cost.value), text::counted(cell.samples, "sample")));
    return line;
}

/// Nothing proves that a fault of the service interrupts nobody, so this says what was tried.
std::vector<std::string> harmless_faults(const ScenarioSweep& sweep) {
    std::map<std::string, std::size_t> fewest;
    for (const LeaseRow& row : sweep.rows) {
        if (!row.month || !row.month->is_known()) continue;
        std::map<std::size_t, std::size_t> samples;
        for (const CellMonth& cell : row.month->cells)
            if (cell.role == Role::Everybody && cell.figures.interruptions.interval.high == 0)
                samples[cell.fault] += cell.samples;
        for (const auto& [fault, count] : samples) {
            const std::string key = fmt::format("fault[{}]", fault + 1);
            const auto kind = scenario::value_of(sweep.scenario_of(row), key + ".kind");
            std::size_t& least =
                fewest.try_emplace(fmt::format("{} ({})", key, kind.value_or("")), count)
                    .first->second;
            least = std::min(least, count);
        }
    }
    return mapped(fewest, [](const auto& one) {
        return fmt::format("{} counts as harmless for a lease if it interrupted nobody in {}",
                           one.first, text::counted(one.second, "sample"));
    });
}

}  // namespace

SweepView month_view(const ScenarioSweep& sweep) {
    SweepView view{
        .answer = month_answer(sweep),
        .headings = {{"lease", "interruptions", "blocked", "stalled", "cost a month", "survives",
                      "takeover", "renewals", ""}},
        .legend = {
            // NOLINTNEXTLINE(bugprone-suspicious-missing-comma)
            "An interruption is a living worker that loses its lock. Figures are for the whole "
            "fleet and 30 days, and ± gives a 95% interval.",
            "A lock is blocked while a worker waits for it, and its owner is dead, has given up, "
            "or cannot be told. It is stalled if its owner is paused.",
            "The cost is the blocked and stalled time, plus --loss-cost for each interruption.",
            "A lease survives a pause if no holder can lose its lock to it.",
            "The details split a cost by fault, length, and the role of the worker that is hit. A "
            "holder is wanted if somebody waits for its lock, and waiters count from the front of "
            "their queue.",
            "A takeover is the mean time from a holder's crash until a waiting worker has the "
            "lock."}};
    for (const LeaseRow& row : sweep.rows) view.lines.push_back(line_of(row));
    std::uint64_t runs = 0;
    for (const LeaseRow& row : sweep.rows) runs += row.tally.runs();
    const bool has_failed = std::ranges::any_of(
        sweep.rows, [](const LeaseRow& row) { return row.failure.has_value(); });
    view.notes.emplace_back("tested",
                            fmt::format("{} on {}; {} of {} broke a promise", sweep.scenario.name,
                                        harness::subject_and_client({&sweep.scenario, 1}),
                                        has_failed ? "some" : "none", text::counted(runs, "run")));
    for (std::string& seen : harmless_faults(sweep))
        view.notes.emplace_back("seen", std::move(seen));
    view.notes.emplace_back(
        "assumed",
        fmt::format(
            "an interruption costs {} (--loss-cost). Incidents do not overlap: a worker is in "
            "one {}% of the time",
            cost_text(sweep.question.value_or(MonthQuestion()).loss_cost_s),
            number_text(sweep.share_in_incidents * 100)));
    return view;
}

}  // namespace lockstep::lease::month
