#include "tools/lease/scenario/scenario_sweep.hpp"

#include "core/base/format.hpp"
#include "harness/engine/control_run.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/report/batch.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "harness/verdict/exercise.hpp"
#include "tools/lease/scenario/fault_shifts.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::lease {
namespace {

using harness::Effect;
using scenario::Scenario;

void count_run(LeaseRow& row, const harness::Outcome& outcome) {
    count_failure(row, outcome);
    row.losses.push_back(static_cast<double>(outcome.effects[Effect::LeasesLostOfFaultTime]));
    for (std::size_t i = 0; i < outcome.effects[Effect::HolderCrashes]; ++i)
        row.takeovers.push_back(i < outcome.takeovers.size() ? in_seconds(outcome.takeovers[i])
                                                             : unbounded);
}

/// A row's scenario lists each fault of the run by itself. Counts them as `scenario` lists them.
harness::Outcome in_terms_of(const Scenario& scenario, harness::Outcome outcome) {
    const std::vector<std::size_t> listed =
        harness::resolve(scenario, outcome.seed).listed_positions;
    const std::vector<harness::FaultCount> planned = std::exchange(outcome.written_faults, {});
    for (const sim::Fault& fault : scenario.faults)
        outcome.written_faults.push_back({std::string(sim::to_string(fault.kind)), 1});
    for (std::size_t i = 0; i < std::min(listed.size(), planned.size()); ++i) {
        outcome.written_faults[listed[i]].started |= planned[i].started;
        outcome.written_faults[listed[i]].successors |= planned[i].successors;
    }
    for (harness::AssumptionBreak& one : outcome.breaks) one.is_listed = one.fault < listed.size();
    return outcome;
}

/// Each run leaves its losses and takeovers in memory, for the percentiles.
Result<void> check_number_of_runs(std::uint64_t seeds, std::uint64_t rows) {
    const std::uint64_t most_seeds = 10'000'000 / std::max<std::uint64_t>(rows, 1);
    if (seeds <= most_seeds) return {};
    return Error{fmt::format("--seeds: found {}; expected at most {} for {} settings, because "
                             "a sweep has at most 10 million runs",
                             seeds, most_seeds, std::max<std::uint64_t>(rows, 1)),
                 {}};
}

/// Returns the rows that get runs.
std::vector<LeaseRow*> accepted_rows(SweepRuns& sweep) {
    std::vector<LeaseRow*> accepted;
    for (LeaseRow& row : sweep.rows)
        if (row.refusal.empty()) accepted.push_back(&row);
    return accepted;
}

void check_month(const ScenarioSweep& sweep, harness::OverallVerdict& verdict) {
    using harness::Status;
    if (std::ranges::any_of(
            sweep.rows, [](const LeaseRow& row) { return row.month && !row.month->is_known(); }))
        verdict.add(Status::Undecided, "some leases have no price yet");
    else if (std::ranges::none_of(
                 sweep.rows, [](const LeaseRow& row) { return row.month && row.month->is_chosen; }))
        verdict.add(Status::Undecided, no_lease_meets_targets);
}

bool any_row_failed(const SweepRuns& sweep) {
    return std::ranges::any_of(sweep.rows,
                               [](const LeaseRow& row) { return row.failure.has_value(); });
}

}  // namespace

Scenario run_of(const Scenario& scenario, const LeaseRow& row, std::uint64_t seed) {
    Scenario run = with_setting(scenario, seed, row.setting);
    if (!shifts_faults(scenario)) return run;
    // If each seed picks its own renewal interval, use the interval of this run.
    // `row.client.renewal` would be wrong, because it was measured with seed 1.
    const bool is_drawn =
        std::ranges::contains(scenario.draws, "lease.renew_every", &scenario::Choice::key);
    const auto renewal =
        is_drawn && run.lease.renew_every ? run.lease.renew_every : row.client.renewal;
    shift_faults(run, seed, renewal.value_or(row.setting.lease));
    // A gap may grow by only one interval. That covers the cycle evenly only with its true length.
    if (renewal && row.client.renewal && row.client.mean_renewal)
        widen_gaps(
            run, seed,
            *renewal / 1'000 * (row.client.mean_renewal->ns * 1'000 / row.client.renewal->ns));
    return run;
}

const properties::Report* broken_promise(const harness::Outcome& outcome) {
    using enum properties::PromiseId;
    // Without fencing, ExclusionUnderFencing does not apply. Check plain mutual exclusion instead,
    // as `lockstep gate` does.
    const bool is_fenced =
        harness::result_of(ExclusionUnderFencing, outcome) != harness::PromiseResult::NoFencing;
    for (const auto id : {NoLostGrant, is_fenced ? ExclusionUnderFencing : Exclusion}) {
        if (harness::result_of(id, outcome) != harness::PromiseResult::Broken) continue;
        for (const properties::Report& report : outcome.reports)
            if (report.verdict == properties::Verdict::Violated &&
                std::ranges::contains(properties::named_promise(id).parts, report.id))
                return &report;
    }
    return nullptr;
}

std::chrono::milliseconds SweepRequest::time_left() const {
    if (budget.count() == 0) return budget;
    return std::max(budget - harness::time_since(began), std::chrono::milliseconds(1));
}

bool count_failure(LeaseRow& row, const harness::Outcome& outcome) {
    row.tally.add(outcome);
    const bool is_first_broken = broken_promise(outcome) != nullptr && ++row.broken_runs == 1;
    if (!is_first_broken && (row.failure || row.tally.failed() == 0)) return false;
    row.failure = outcome;
    return true;
}

Result<SweepRuns> plan_sweep(const SweepRequest& request, std::uint64_t seeds) {
    SweepRuns sweep{request.variants.front().scenario, seeds, ""};
    sweep.variants = request.variants;
    for (std::size_t i = 0; i < sweep.variants.size(); ++i) {
        const Variant& variant = sweep.variants[i];
        const auto planned = plan_rows(variant.scenario, variant.axes, seeds);
        if (!planned && variant.name.empty()) return planned.error();
        if (!planned)
            return Error{fmt::format("with {}: {}", variant.name, planned.error().message), {}};
        const auto demands = harness::demands_of(variant.scenario, 1);
        if (!demands) return demands.error();
        if (sweep.left_out.empty()) sweep.left_out = planned.value().left_out;
        for (const PlannedRow& planned_row : planned.value().rows) {
            LeaseRow& row = sweep.rows.emplace_back(
                planned_row, harness::Tally(variant.scenario.name, demands.value()));
            row.setting.varied = variant.sets;
            row.variant = i;
            row.variant_name = variant.name;
        }
    }
    if (const auto done = check_number_of_runs(seeds, sweep.rows.size()); !done)
        return done.error();
    // A user's service may crash, so even these single runs get worker processes.
    const std::vector<LeaseRow*> rows = accepted_rows(sweep);
    sweep.exploration = harness::run_jobs<ClientTimes>(
        {.subjects = rows.size(), .seeds = 1, .jobs = request.jobs, .repeat_crashes = true},
        [&](std::size_t row, std::uint64_t seed) {
            return watch_client(
                with_setting(sweep.scenario_of(*rows[row]), seed, rows[row]->setting));
        },
        [&](std::size_t row, const harness::JobResult<ClientTimes>& times) {
            rows[row]->client = times.value.value_or(ClientTimes());
        });
    return sweep;
}

Result<ScenarioSweep> sweep_scenario(const SweepRequest& request, harness::Origin origin,
                                     std::uint64_t seeds) {
    const harness::StopSignals signals;
    auto planned = plan_sweep(request, seeds);
    if (!planned) return planned.error();
    SweepRuns& sweep = planned.value();
    Scenario scenario = sweep.scenario;
    scenario.workload.no_interruptions = false;
    sweep.close_faults = close_faults(scenario, seeds);
    const std::vector<LeaseRow*> rows = accepted_rows(sweep);
    const auto run_in = [&](std::size_t row, std::uint64_t seed) {
        return run_of(sweep.scenario_of(*rows[row]), *rows[row], seed);
    };
    harness::Tally sum(scenario.name, demands_of(scenario, origin));
    std::vector<std::size_t> rows_of_runs;
    const harness::ExplorePlan plan{.subjects = rows.size(),
                                    .seeds = seeds,
                                    .jobs = request.jobs,
                                    .budget = request.time_left(),
                                    .enough = [] { return false; },  // the rows take turns
                                    .repeat_crashes = true};
    if (!sweep.exploration.interrupted)
        sweep.exploration = harness::explore(
            plan,
            [&](std::size_t row, std::uint64_t seed) {
                return in_terms_of(sweep.scenario_of(*rows[row]),
                                   harness::checked_run(run_in(row, seed), seed));
            },
            [&](std::size_t row, const harness::Outcome& outcome) {
                count_run(*rows[row], outcome);
                sum.add(outcome);
                rows_of_runs.push_back(row);
            },
            request.on_progress);
    if (sweep.has_stopped())
        sweep.seeds =
            std::ranges::max(rows, {}, [](auto* row) { return row->tally.runs(); })->tally.runs();
    for (LeaseRow& row : sweep.rows) std::ranges::sort(row.takeovers);
    const harness::FurtherRuns further{
        .scenarios = {&scenario, 1},
        .workers = plan,
        .warns = false,
        .obstacle = sweep.has_stopped() ? "the sweep has stopped early" : "",
        .has_failed = [&] { return any_row_failed(sweep); },
        .variant =
            [&](const harness::RunWithFaults& run) {
                return run_in(rows_of_runs[run.number], run.seed);
            }};
    harness::Settled settled = settle(std::span(&sum, 1), &further);
    sweep.exploration.interrupted |= harness::StopSignals::caught();
    return ScenarioSweep{std::move(sweep), std::move(settled)};
}

harness::OverallVerdict verdict_of(const ScenarioSweep& sweep) {
    using harness::Status;
    harness::OverallVerdict verdict = harness::verdict_of(sweep.exploration);
    // A sweep is meant to reach leases that do not work, so one that does is enough.
    bool has_worked = false;
    for (const LeaseRow& row : sweep.rows) {
        if (row.failure) verdict.add(Status::Failed, row.reproduce);
        if (!row.tally.stray_crashes().empty()) verdict.merge(why_runs_are_inconclusive(row.tally));
        has_worked |=
            row.refusal.empty() && why_runs_are_inconclusive(row.tally).has_passed() &&
            why_progress_is_inconclusive(row.tally.exercise(), row.tally.demands()).empty();
    }
    if (!has_worked && !sweep.has_stopped())
        verdict.add(Status::Inconclusive, "no lease has worked");
    if (sweep.question) check_month(sweep, verdict);
    if (!has_worked && sweep.has_stopped())
        verdict.add(Status::Undecided, "no lease has worked yet");
    if (!sweep.question) sweep.settled.add_to(verdict);
    return verdict;
}

}  // namespace lockstep::lease
