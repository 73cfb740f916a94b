#include "extras/compare/explanations.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "extras/compare/verdict.hpp"
#include "harness/meters/marks.hpp"
#include "harness/services.hpp"
#include "tools/repro/narrator.hpp"

#include <array>
#include <utility>
#include <vector>

namespace lockstep::compare {
namespace {

std::string why_vacant(const CellRun& outcome) {
    using harness::Mark;
    constexpr auto causes = std::to_array<std::pair<Mark, const char*>>(
        {{Mark::HolderCrashed, "the holder crashed"},
         {Mark::LeaderChanged, "the leader changed"},
         {Mark::AllServersDown, "all servers were down"}});
    std::vector<std::string> seen;
    for (const harness::FaultCount& fault : outcome.faults)
        if (fault.started > 0) seen.push_back(fault.kind);
    std::string text = fmt::format("Clients waited for {} while nobody held the lock{}{}.",
                                   text::long_span_text(outcome.vacancy),
                                   seen.empty() ? "" : ", after these faults: ", joined(seen));
    seen.clear();
    for (const auto& [mark, words] : causes)
        for (const harness::MarkCount& count : outcome.marks)
            if (count.mark == to_string(mark) && count.reached > 0)
                seen.push_back(
                    count.reached == 1 ? words : fmt::format("{} {} times", words, count.reached));
    if (!seen.empty()) text += fmt::format(" In this run, {}.", joined(seen, " and "));
    return text;
}

/// Returns the expiry that came too early (LOCK-3), if it led to the harm at this time.
const properties::Violation* early_expiry(const harness::Outcome& outcome, sim::SimTime harm,
                                          Duration takeover) {
    for (const properties::Report& report : outcome.reports)
        if (report.id == properties::PropertyId::Lock3 && report.first &&
            !report.first->excused_by && report.first->at <= harm &&
            harm - report.first->at < takeover)
            return &*report.first;
    return nullptr;
}

}  // namespace

std::optional<properties::PropertyId> property_of(const Cell& cell) {
    const auto worst = cell.worst();
    if (worst == Harm::LostUpdate) return properties::PropertyId::Fence2;
    if (worst == Harm::TwoHolders) return properties::PropertyId::Belief1;
    if (cell.stuck() > Duration{} || !worst) return std::nullopt;
    for (const auto& [id, seen] : cell.promises())
        if (seen.seed == cell.harm(*worst).seed && harm_of(id) == worst) return id;
    return std::nullopt;
}

std::string explain(const Trial& trial) {
    const Sample sample = telling_sample(trial);
    const scenario::Scenario scenario = trial.experiment.at(sample.strength);
    const CellRun outcome = run_for_cell(scenario, sample.seed);
    const auto worst = trial.cell.worst();
    if (worst == Harm::Stuck && outcome.vacancy > trial.normal) return why_vacant(outcome);
    for (const properties::Report& report : outcome.reports) {
        if (!report.first || harm_of(report.id) != worst) continue;
        harness::RunOptions logged;
        logged.keep_log = true;
        logged.keep_messages = true;
        logged.until = report.first->at + seconds(1);
        const harness::Outcome logged_run = harness::run(scenario, sample.seed, logged);
        const scenario::Resolved settings = harness::resolve(scenario, sample.seed);
        const repro::Explanation told = repro::explain(logged_run, settings, *report.first);
        // No holder can expect such an expiry, so the service is to blame.
        if (const auto* early =
                early_expiry(outcome, report.first->at, trial.experiment.scale().takeover)) {
            const repro::Explanation origin = repro::explain(logged_run, settings, *early);
            if (origin.looks_like.empty())
                return fmt::format("The service ended a lease too early: {}.", early->evidence);
            if (origin.looks_like != told.looks_like) return origin.cause;
        }
        return told.cause.empty() ? told.harm : told.cause;
    }
    return "";
}

}  // namespace lockstep::compare
