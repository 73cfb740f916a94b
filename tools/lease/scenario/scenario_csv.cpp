#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "tools/lease/scenario/row_remarks.hpp"
#include "tools/lease/scenario/scenario_figures.hpp"
#include "tools/lease/scenario/scenario_report.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <cctype>
#include <cmath>

namespace lockstep::lease {
namespace {

std::string csv_of(double number) {
    return std::isfinite(number) ? fmt::format("{:.9g}", number) : "";
}
std::string csv_of(std::uint64_t count) {
    return std::to_string(count);
}
std::string csv_of(Duration time) {
    return csv_of(in_seconds(time));
}
std::string csv_of(const std::string& text) {
    // A spreadsheet takes a cell that begins with a sign such as - or = for a formula.
    const bool is_plain = text.empty() || std::isalnum(static_cast<unsigned char>(text[0])) != 0;
    std::string quoted = is_plain ? "" : "note: ";
    for (const char c : text::printable(text)) quoted += c == '"' ? "\"\"" : std::string(1, c);
    return text.empty() ? "" : '"' + quoted + '"';
}
template <class T>
std::string csv_of(const std::optional<T>& figure) {
    return figure ? csv_of(*figure) : "";
}
std::string csv_of(const std::optional<Estimate>& estimate) {
    if (!estimate) return ",,";
    return fmt::format("{},{},{}", csv_of(estimate->value), csv_of(estimate->interval.low),
                       csv_of(estimate->interval.high));
}

std::vector<std::string> month_cells(const std::optional<month::RowMonth>& figures) {
    if (!figures || !figures->is_known()) return {std::string(12, ',')};
    std::vector<std::string> cells;
    for (const Estimate& one :
         {figures->interruptions, figures->blocked, figures->stalled, figures->cost})
        cells.push_back(csv_of(std::optional(one)));
    cells.emplace_back(figures->is_chosen ? "1" : "0");
    return cells;
}

}  // namespace

std::string scenario_csv(const ScenarioSweep& sweep) {
    std::string out =
        "lease_s,renewal_s,deadline_s,runs,leases_lost,leases_lost_per_run,leases_lost_per_run_low,"
        "leases_lost_per_run_high,late_writes_refused,holder_crashes,takeover_median_s,"
        "takeover_median_s_low,takeover_median_s_high,takeover_p99_s,takeover_p99_s_low,"
        "takeover_p99_s_high,renewals_per_minute,promises,broken_runs,refused,remarks,longest_"
        "without_work_s";
    const bool has_variants = sweep.variants.size() > 1;
    if (has_variants) out += ",with";
    if (sweep.question) {
        for (const char* name : {"interruptions", "blocked_s", "stalled_s", "cost_s"})
            out += fmt::format(",{0},{0}_low,{0}_high", name);
        out += ",chosen";
    }
    out += "\n";
    for (const LeaseRow& row : sweep.rows) {
        const RowFigures figures = figures_of(sweep, row);
        std::vector<std::string> cells{csv_of(row.setting.lease),
                                       csv_of(renewal_shown(row)),
                                       csv_of(row.client.deadline),
                                       csv_of(row.tally.runs()),
                                       csv_of(figures.leases_lost),
                                       csv_of(figures.losses_in_a_run),
                                       csv_of(figures.late_writes),
                                       csv_of(std::uint64_t{row.takeovers.size()}),
                                       csv_of(figures.takeover_median),
                                       csv_of(figures.takeover_p99),
                                       csv_of(figures.renewals_a_minute),
                                       csv_of(figures.promises),
                                       csv_of(row.broken_runs),
                                       csv_of(row.refusal),
                                       csv_of(joined(row_remarks(sweep, row), " ")),
                                       csv_of(figures.without_work)};
        if (has_variants) cells.push_back(csv_of(row.variant_name));
        if (sweep.question) cells.append_range(month_cells(row.month));
        out += joined(cells, ",") + "\n";
    }
    return out;
}

}  // namespace lockstep::lease
