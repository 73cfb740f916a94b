#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/report/counts_json.hpp"
#include "harness/report/export_json.hpp"
#include "harness/verdict/result_lines.hpp"
#include "support/text/json_writer.hpp"
#include "tools/lease/month/month_choice.hpp"
#include "tools/lease/scenario/fault_shifts.hpp"
#include "tools/lease/scenario/row_remarks.hpp"
#include "tools/lease/scenario/scenario_figures.hpp"
#include "tools/lease/scenario/scenario_report.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <cmath>

namespace lockstep::lease {
namespace {

using text::JsonObject;

std::string json_of(double number) {
    return std::isfinite(number) ? fmt::format("{}", number) : "null";
}
std::string json_of(std::uint64_t count) {
    return std::to_string(count);
}
std::string json_of(Duration time) {
    return json_of(in_seconds(time));
}
std::string json_of(const std::string& text) {
    return text.empty() ? "null" : text::quoted(text::printable(text));
}
std::string json_of(const Estimate& estimate) {
    return JsonObject()
        .raw("value", json_of(estimate.value))
        .raw("low", json_of(estimate.interval.low))
        .raw("high", json_of(estimate.interval.high))
        .str();
}
template <class T>
std::string json_of(const std::optional<T>& figure) {
    return figure ? json_of(*figure) : "null";
}

std::string json_of(std::vector<std::string> texts) {
    for (std::string& text : texts) text = json_of(text);
    return "[" + joined(texts, ",") + "]";
}

JsonObject figures_json(const month::MonthFigures& figures) {
    return JsonObject()
        .raw("interruptions", json_of(figures.interruptions))
        .raw("blocked_s", json_of(figures.blocked))
        .raw("stalled_s", json_of(figures.stalled))
        .raw("cost_s", json_of(figures.cost));
}

std::string cell_json(const month::CellMonth& cell) {
    return JsonObject()
        .number("fault", std::uint64_t{cell.fault + 1})
        .text("role", month::role_words.at(static_cast<std::size_t>(cell.role)))
        .raw("shortest_s", json_of(cell.shortest))
        .raw("longest_s", json_of(cell.longest))
        .number("samples", std::uint64_t{cell.samples})
        .raw("incidents", json_of(cell.incidents))
        .members(figures_json(cell.figures))
        .str();
}

std::string month_json(const std::optional<month::RowMonth>& figures) {
    if (!figures || !figures->is_known()) return "null";
    const auto proof_json = [](month::Proof proof) -> std::string {
        if (proof == month::Proof::Open) return "null";
        return proof == month::Proof::Met ? "true" : "false";
    };
    return figures_json(*figures)
        .raw("takeover_s", json_of(figures->takeover))
        .raw("renewals_per_s", json_of(figures->renewals))
        .raw("pause_survived_s", json_of(figures->survived))
        .raw("targets_met", text::array_of(figures->targets, proof_json))
        .raw("chosen", figures->is_chosen ? "true" : "false")
        .raw("cells", text::array_of(figures->cells, cell_json))
        .str();
}

std::string row_json(const ScenarioSweep& sweep, const LeaseRow& row) {
    const RowFigures figures = figures_of(sweep, row);
    // Programs that read this JSON expect a p99 wherever there is a median. If there are too few
    // takeovers to compute a p99, use infinity.
    std::optional<Estimate> p99 = figures.takeover_p99;
    if (!p99 && figures.takeover_median) p99 = Estimate{unbounded, {unbounded, unbounded}};
    return JsonObject()
        .raw("lease_s", json_of(row.setting.lease))
        .raw("varied", json_of(row.setting.varied))
        .raw("refused", json_of(row.refusal))
        .number("runs", row.tally.runs())
        .raw("renewal_s", json_of(renewal_shown(row)))
        .raw("deadline_s", json_of(row.client.deadline))
        .raw("leases_lost", json_of(figures.leases_lost))
        .raw("leases_lost_per_run", json_of(figures.losses_in_a_run))
        .raw("late_writes_refused", json_of(figures.late_writes))
        .number("holder_crashes", std::uint64_t{row.takeovers.size()})
        .raw("takeover_median_s", json_of(figures.takeover_median))
        .raw("takeover_p99_s", json_of(p99))
        .raw("longest_without_work_s", json_of(figures.without_work))
        .raw("renewals_per_minute", json_of(figures.renewals_a_minute))
        .raw("promises", json_of(figures.promises))
        .number("broken_runs", row.broken_runs)
        .raw("remarks", json_of(row_remarks(sweep, row)))
        .raw("failure", json_of(failure_text(row)))
        .raw("again", json_of(row.reproduce))
        .raw("month", month_json(row.month))
        .raw("counts", harness::counts_json({&row.tally, 1}))
        .str();
}

}  // namespace

std::string scenario_json(const ScenarioSweep& sweep, const std::string& version) {
    const auto rows = mapped(sweep.rows, [&](const LeaseRow& row) { return row_json(sweep, row); });
    return JsonObject()
               .raw("lockstep",
                    JsonObject().text("version", version).text("build", harness::build_id()).str())
               .raw("scenario_sweep", "1")
               .number("exit_code", static_cast<std::int64_t>(exit_code(verdict_of(sweep))))
               .text("scenario", sweep.scenario.name)
               .raw("tested", json_of(harness::subject_and_client({&sweep.scenario, 1})))
               .raw("chosen_lease_s", json_of(month::chosen_lease(sweep)))
               .raw("stopped_early", sweep.has_stopped() ? "true" : "false")
               .number("seeds", sweep.seeds)
               .raw("faults_shifted",
                    !sweep.question && shifts_faults(sweep.scenario) ? "true" : "false")
               .raw("again", json_of(sweep.command))
               .raw("notes", json_of(sweep_notes(sweep)))
               .raw("doubts", json_of(sweep.settled.inconclusive_reasons(0)))
               .raw("demands", harness::demands_json(sweep.settled, 0, 1))
               .raw("rows", "[\n" + joined(rows, ",\n") + "\n]")
               .str() +
           "\n";
}

}  // namespace lockstep::lease
