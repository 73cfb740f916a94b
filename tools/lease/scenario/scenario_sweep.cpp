#include "tools/lease/scenario/scenario_sweep.hpp"

#include "core/base/format.hpp"
#include "harness/built_in.hpp"
#include "harness/effects.hpp"
#include "harness/services.hpp"
#include "harness/unused_settings.hpp"
#include "harness/verdict/exercise.hpp"
#include "scenarios/choices.hpp"
#include "scenarios/known_systems.hpp"
#include "scenarios/pinned_check.hpp"
#include "support/text/text.hpp"
#include "tools/lease/model/statistics.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::lease {
namespace {

using harness::Effect;
using scenario::Scenario;

/// Returns std::nullopt if the client chooses the interval, from its lease.
std::optional<Duration> renewal_of(const Scenario& scenario, std::uint64_t seed) {
    // A repro has written the client's choice out.
    if (scenario.repro && scenario.lease.renew_every == scenario.lease.ttl.max / 3) return {};
    if (std::ranges::count(scenario.draws, "lease.renew_every", &scenario::Choice::key) == 0)
        return scenario.lease.renew_every;
    std::vector<std::string> notes;
    return scenario::choose(scenario, seed, notes).lease.renew_every;
}

/// A model runs with any lease, but its figures would mislead if the real system grants another.
std::string refusal_of_system(const harness::ServiceEntry& service, Duration lease) {
    const systems::System* system = systems::find(service.built_in_as);
    if (system == nullptr || system->granted(lease) == lease) return "";
    const std::string limit = harness::span_text(system->granted(lease));
    if (lease < system->shortest_lease)
        return fmt::format("with its default settings, {} grants no lease below {}", system->title,
                           limit);
    if (lease > system->longest_lease)
        return fmt::format("with its default settings, {} grants no lease above {}", system->title,
                           limit);
    return fmt::format("{} grants only whole seconds", system->title);
}

/// Rows can be compared only if they have the same seeds. So one seed can rule a lease out.
std::string refusal_of_settings(const Scenario& scenario, std::uint64_t seeds, Duration lease) {
    const bool is_drawn = std::ranges::any_of(scenario.draws, [](const scenario::Choice& choice) {
        return choice.key.starts_with("lease.");
    });
    for (std::uint64_t seed = 1; seed <= (is_drawn ? seeds : 1); ++seed)
        if (const auto objection = scenario::check_pinned(with_lease(scenario, seed, lease)))
            return fmt::format("{}{}: {}", seed > 1 ? fmt::format("in seed {}, ", seed) : "",
                               objection->key, objection->message);
    return "";
}

void count_run(LeaseRow& row, const harness::Outcome& outcome) {
    row.tally.add(outcome);
    row.losses.push_back(static_cast<double>(outcome.effects[Effect::LeasesLostOfFaultTime]));
    for (std::size_t i = 0; i < outcome.effects[Effect::HolderCrashes]; ++i)
        row.takeovers.push_back(i < outcome.takeovers.size() ? in_seconds(outcome.takeovers[i])
                                                             : unbounded);
    const bool is_first_broken = broken_promise(outcome) != nullptr && ++row.broken_runs == 1;
    if (is_first_broken || (!row.failure && row.tally.failed() > 0)) row.failure = outcome;
}

}  // namespace

Scenario with_lease(const Scenario& scenario, std::uint64_t seed, Duration lease) {
    Scenario changed = scenario::pinned(scenario, harness::resolve(scenario, seed));
    changed.lease.ttl = {lease, lease};
    changed.lease.renew_every = renewal_of(scenario, seed);
    if (changed.run.quiet < scenario::shortest_quiet(changed)) changed.run.quiet.reset();
    return changed;
}

const properties::Report* broken_promise(const harness::Outcome& outcome) {
    using enum properties::PromiseId;
    for (const auto id : {NoLostGrant, ExclusionUnderFencing}) {
        if (harness::result_of(id, outcome) != harness::PromiseResult::Broken) continue;
        for (const properties::Report& report : outcome.reports)
            if (report.verdict == properties::Verdict::Violated &&
                std::ranges::count(properties::named_promise(id).parts, report.id) > 0)
                return &report;
    }
    return nullptr;
}

Result<ScenarioSweep> sweep_scenario(
    const Scenario& scenario, const std::vector<Duration>& leases, std::uint64_t seeds,
    unsigned jobs, const std::function<void(const harness::ExploreProgress&)>& on_progress) {
    const harness::ServiceEntry& service = *harness::find_service(scenario.service);
    if (harness::is_adversary(service.name))
        return Error{
            "the adversary has no workers that could lose a lease; try the scenario four-faults",
            {}};
    if (!harness::has_lease(service))
        return Error{
            fmt::format("the service {} has no lease; choose another with --set service=raft",
                        service.name),
            {}};
    const auto demands = harness::demands_of(scenario, 1);
    if (!demands) return demands.error();

    ScenarioSweep sweep{scenario, seeds};
    std::vector<std::size_t> accepted;
    for (const Duration lease : leases) {
        std::string refusal = refusal_of_system(service, lease);
        if (refusal.empty()) refusal = refusal_of_settings(scenario, seeds, lease);
        if (refusal.empty()) accepted.push_back(sweep.rows.size());
        sweep.rows.push_back({lease, {scenario.name, demands.value()}, std::move(refusal)});
    }
    if (accepted.empty())
        return Error{fmt::format("--lease: each of these leases is refused; for {}: {}",
                                 harness::span_text(leases.back()), sweep.rows.back().refusal),
                     {}};
    const auto row_of = [&](std::size_t subject) -> LeaseRow& {
        return sweep.rows[accepted[subject]];
    };

    // A user's service may crash, so even these single runs get worker processes.
    harness::ExplorePlan plan{
        .subjects = accepted.size(), .seeds = 1, .jobs = jobs, .repeat_crashes = true};
    sweep.exploration = harness::explore(
        plan,
        [&](std::size_t subject, std::uint64_t seed) {
            return watch_client(with_lease(scenario, seed, row_of(subject).lease));
        },
        [&](std::size_t subject, const harness::Outcome& outcome) {
            row_of(subject).client = client_times_in(outcome);
        },
        [](const harness::ExploreProgress&) {});
    if (sweep.exploration.interrupted) return sweep;

    plan.seeds = seeds;
    sweep.exploration = harness::explore(
        plan,
        [&](std::size_t subject, std::uint64_t seed) {
            return harness::run(with_lease(scenario, seed, row_of(subject).lease), seed);
        },
        [&](std::size_t subject, const harness::Outcome& outcome) {
            count_run(row_of(subject), outcome);
        },
        on_progress);
    for (LeaseRow& row : sweep.rows) std::ranges::sort(row.takeovers);
    return sweep;
}

harness::ExitCode exit_code(const ScenarioSweep& sweep) {
    using enum harness::ExitCode;
    if (std::ranges::any_of(sweep.rows,
                            [](const LeaseRow& row) { return row.failure.has_value(); }))
        return Violated;
    if (sweep.exploration.interrupted || !sweep.exploration.given_up.empty()) return Undecided;
    bool has_worked = false;
    for (const LeaseRow& row : sweep.rows) {
        if (!row.tally.stray_crashes().empty()) return Inconclusive;
        has_worked |= row.refusal.empty() &&
                      progress_doubt(row.tally.exercise(), row.tally.demands()).empty();
    }
    return has_worked ? AsExpected : Inconclusive;
}

}  // namespace lockstep::lease
