// The table of a sweep whose faults have no frequencies.
#include "core/base/format.hpp"
#include "harness/verdict/exercise.hpp"
#include "harness/verdict/result_lines.hpp"
#include "tools/lease/scenario/fault_shifts.hpp"
#include "tools/lease/scenario/row_remarks.hpp"
#include "tools/lease/scenario/scenario_figures.hpp"
#include "tools/lease/scenario/series.hpp"
#include "tools/lease/scenario/sweep_view.hpp"

#include <array>
#include <cmath>

namespace lockstep::lease {
namespace {

using text::grouped;

using Cells = SweepView::Cells;

/// The lines above the table.
std::vector<Cells> headings(const ScenarioSweep& sweep) {
    return {{"", "", "", "holders", "late", "", "", "", "", "", ""},
            {"", "renews", "", "interrupted", "writes", "takeovers", "", "", "longest time",
             "renewals", "both"},
            {"lease", "every", "deadline", base_of_counts(sweep), "refused", "counted", "median",
             "p99", "without work", "a minute", "promises"}};
}

constexpr std::array legend{
    "A holder that cannot renew stops at its deadline. \"Interrupted\" counts only living holders.",
    "A takeover lasts from a holder's crash to the next grant. Some runs may have no takeover.",
    "The time without work lies between two accepted writes or calls, less the workload's own "
    "times.",
    "Renewals include retries, and those of workers that wait for the lock.",
    "The promises are mutual exclusion under fencing, and no lost grant."};

std::string hundredths(double seconds) {
    return fmt::format("{:g} s", std::round(seconds * 100) / 100);
}

std::string tenths(double seconds) {
    return fmt::format("{:.{}f} s", seconds, seconds < 1 ? 2 : 1);
}

Cells cells_of(const ScenarioSweep& sweep, const LeaseRow& row) {
    const std::string lease = fmt::format("{:g} s", in_seconds(row.setting.lease));
    const std::optional<Duration> interval = renewal_shown(row);
    const std::string renewal = interval ? hundredths(in_seconds(*interval)) : "-";
    if (!row.refusal.empty())
        return {lease, renewal, "-", "-", "-", "-", "-", "-", "-", "-", "not run"};
    const RowFigures figures = figures_of(sweep, row);
    const auto count = [](std::optional<std::uint64_t> n) { return n ? grouped(*n) : "-"; };
    const auto takeover = [](const std::optional<Estimate>& time) {
        return time ? tenths(time->value) : "-";
    };
    return {lease,
            renewal,
            row.client.deadline ? hundredths(in_seconds(*row.client.deadline)) : "none",
            count(figures.leases_lost),
            count(figures.late_writes),
            grouped(row.takeovers.size()),
            takeover(figures.takeover_median),
            takeover(figures.takeover_p99),
            figures.without_work ? tenths(in_seconds(*figures.without_work)) : "-",
            figures.renewals_a_minute ? fmt::format("{:.1f}", *figures.renewals_a_minute) : "-",
            promises_text(row, "not exercised")};
}

std::string answer_for(const ScenarioSweep& sweep, const Series& series) {
    bool has_counts = false;
    for (const LeaseRow* row : series) {
        const RowFigures figures = figures_of(sweep, *row);
        has_counts |= figures.leases_lost.has_value();
        if (figures.leases_lost != 0U || row->failure || !row->tally.doubtful().empty() ||
            !why_progress_is_inconclusive(row->tally.exercise(), row->tally.demands()).empty())
            continue;
        return fmt::format(
            "{} is the shortest lease that interrupted nobody.{}",
            text::span_text(row->setting.lease),
            figures.takeover_median
                ? fmt::format(" A takeover then takes {}.", tenths(figures.takeover_median->value))
                : "");
    }
    return has_counts ? "Each lease interrupted a holder, or did not work."
                      : "No run has put a holder at risk, so none says which lease is long enough.";
}

}  // namespace

SweepView counts_view(const ScenarioSweep& sweep) {
    SweepView view{
        .answer = answers_by_series(sweep, std::bind_front(answer_for, std::cref(sweep))),
        .headings = headings(sweep),
        .legend = {legend.begin(), legend.end()}};
    if (shifts_faults(sweep.scenario))
        view.legend.emplace_back(
            "Each seed shifts the faults, so that they begin at different times after a renewal.");
    for (const LeaseRow& row : sweep.rows) {
        view.lines.push_back({&row, cells_of(sweep, row), row_remarks(sweep, row)});
        if (row.refusal.empty())
            view.lines.back().details = {"injected " + harness::faults_line({&row.tally, 1}).text};
    }
    view.notes.emplace_back(
        "tested",
        fmt::format("{} on {}. Each row gets the same {}, with the same faults.",
                    sweep.scenario.name, harness::subject_and_client({&sweep.scenario, 1}),
                    text::counted(sweep.seeds, "seed")));
    for (std::string& note : sweep_notes(sweep)) view.notes.emplace_back("note", std::move(note));
    return view;
}

}  // namespace lockstep::lease
