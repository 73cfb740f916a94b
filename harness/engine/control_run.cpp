#include "harness/engine/control_run.hpp"

#include "harness/judge.hpp"
#include "harness/meters/break_meter.hpp"
#include "harness/services.hpp"
#include "properties/facts/property_traits.hpp"

#include <algorithm>
#include <set>
#include <utility>

namespace lockstep::harness {
namespace {

void add_excuses_of_safety(const Outcome& outcome, std::set<sim::Assumption>& assumptions) {
    using enum properties::Concern;
    for (const properties::Report& report : outcome.reports) {
        const properties::Concern concern = properties::traits_of(report.id).concern;
        if (concern != Availability && concern != Liveness && concern != Cost && report.first &&
            report.verdict == properties::Verdict::Excused && report.first->excused_by)
            assumptions.insert(report.first->excused_by->assumption);
    }
}

/// Returns positions in the run's plan, the highest first.
std::set<std::size_t, std::greater<>> faults_that_broke(
    const Outcome& outcome, const std::set<sim::Assumption>& assumptions) {
    std::set<std::size_t, std::greater<>> faults;
    for (const AssumptionBreak& one : outcome.breaks)
        if (assumptions.contains(one.assumption)) faults.insert(one.fault);
    return faults;
}

}  // namespace

bool ControlRun::lacks_failure_of(std::optional<properties::PropertyId> id) const {
    return id && std::ranges::contains(lacks, *id, &properties::Report::id);
}

bool may_need_control(const scenario::Scenario& scenario, std::uint64_t seed) {
    return std::ranges::any_of(harness::resolve(scenario, seed).plan, [](const sim::Fault& fault) {
        return assumption_at_risk(fault).has_value();
    });
}

std::optional<ControlRun> control_of(const scenario::Scenario& scenario, const Outcome& outcome,
                                     const RunScenario& run_seed) {
    if (outcome.end != End::Finished || outcome.breaks.empty()) return std::nullopt;
    std::set<sim::Assumption> assumptions;
    add_excuses_of_safety(outcome, assumptions);
    for (const AssumptionBreak& one : outcome.breaks)
        if (one.is_listed && !scenario.repro) assumptions.insert(one.assumption);
    auto faults = faults_that_broke(outcome, assumptions);
    if (faults.empty()) return std::nullopt;
    ControlRun control{
        scenario::pinned(scenario, harness::resolve(scenario, outcome.seed)), {}, {}};
    sim::FaultPlan& plan = control.scenario.faults;
    // A run shows only the first fault that breaks an assumption, so another may follow it.
    while (!faults.empty()) {
        for (const std::size_t fault : faults) {
            control.left_out.push_back(plan.at(fault).label());
            plan.erase(plan.begin() + static_cast<std::ptrdiff_t>(fault));
        }
        control.outcome = run_seed(control.scenario);
        add_excuses_of_safety(control.outcome, assumptions);
        faults = faults_that_broke(control.outcome, assumptions);
    }
    control.outcome.seed = outcome.seed;
    return control;
}

std::optional<ControlRun> failing_control_of(const scenario::Scenario& scenario,
                                             const Outcome& outcome, const RunScenario& run_seed) {
    std::optional<ControlRun> control = control_of(scenario, outcome, run_seed);
    if (!control || control->outcome.end == End::OutOfTime) return std::nullopt;
    const Demands demands = demands_of(scenario, outcome.seed).value();
    const Judgement own = judge(demands, outcome);
    const Judgement other = judge(demands, control->outcome);
    if (!other.ended_badly && std::ranges::includes(own.unexpected, other.unexpected))
        return std::nullopt;
    for (const properties::Report& report : outcome.reports)
        if (std::ranges::count(own.unexpected, report.id) >
            std::ranges::count(other.unexpected, report.id))
            control->lacks.push_back(report);
    return control;
}

Outcome checked_run(const scenario::Scenario& scenario, std::uint64_t seed,
                    const RunOptions& options) {
    Outcome outcome = run(scenario, seed, options);
    auto control = failing_control_of(scenario, outcome, [&](const scenario::Scenario& other) {
        return run(other, seed, {.is_known_difference = options.is_known_difference});
    });
    if (!control) return outcome;
    // The control numbers its faults differently.
    control->outcome.written_faults = std::move(outcome.written_faults);
    control->outcome.breaks.clear();
    std::vector<properties::Report>& reports = control->outcome.reports;
    for (const properties::Report& own : control->lacks) {
        const auto same = std::ranges::find(reports, own.id, &properties::Report::id);
        if (same != reports.end()) *same = own;
    }
    return std::move(control->outcome);
}

}  // namespace lockstep::harness
