#include "harness/run.hpp"

#include "harness/checks/run_excuses.hpp"
#include "harness/checks/survival_check.hpp"
#include "harness/crash_trap.hpp"
#include "harness/debugger.hpp"
#include "harness/effects.hpp"
#include "harness/meters/downtime_meter.hpp"
#include "harness/meters/effect_meter.hpp"
#include "harness/meters/exercise_meter.hpp"
#include "harness/meters/figure_meter.hpp"
#include "harness/meters/marks.hpp"
#include "harness/meters/wait_meter.hpp"
#include "harness/run_witness.hpp"
#include "harness/services.hpp"
#include "harness/simulation.hpp"

#include <algorithm>
#include <exception>
#include <optional>

namespace lockstep::harness {
namespace {

/// True if this seed drew a wait that is too short for a grant. Its workers are idle on purpose.
bool draws_hasty_workers(const scenario::Scenario& scenario, const scenario::Resolved& settings) {
    return gives_up_too_soon(settings) &&
           std::ranges::count(scenario.draws, "workload.wait_max", &scenario::Choice::key) > 0;
}

Outcome build_and_run(const scenario::Scenario& scenario, std::uint64_t seed,
                      const RunOptions& options) {
    Outcome outcome;
    outcome.seed = seed;
    const scenario::Resolved settings = harness::resolve(scenario, seed);
    ExerciseMeter meter(settings, scenario.swarm.has_value(), options.observer);
    RunOptions metered = options;
    metered.observer = &meter;
    WatchedRun watched(&scenario, scenario.name.c_str(), seed);
    std::optional<FigureMeter> figures;  // an observer must outlive the simulation
    DowntimeMeter downtime(settings);
    EffectMeter effects(settings);
    WaitMeter waits(settings);
    std::optional<SurvivalCheck> survival;
    Simulation simulation(settings, metered);
    properties::Ledger& ledger = simulation.ledger();
    meter.stalls().write_to(ledger);
    if (waits.applies()) simulation.observe(waits);
    if (survival.emplace(settings, simulation.service(), ledger).applies())
        simulation.observe(*survival);
    simulation.observe(effects);
    // The models of other services need no majority, or report too little of it.
    const bool has_downtime = is_own_service(settings.service);
    if (has_downtime) simulation.observe(downtime);
    simulation.observe(figures.emplace(settings, simulation.simulated_world()));
    const ShownToDebugger shown(simulation.simulated_world());
    RunWitness* witness = RunWitness::of_this_process();
    if (witness != nullptr) {
        witness->begin(simulation);
        simulation.observe(*witness);
    }
    watched.follow([&simulation, witness] {
        if (witness != nullptr) witness->look();
        const sim::World& now = simulation.simulated_world();
        return RunPosition{now.steps(), simulation.events_so_far(), now.digest(), now.now().ns};
    });
    try {
        simulation.run();
    } catch (const std::exception& failure) {
        if (is_lack_of_memory(failure)) throw OutOfMemory(scenario.name.c_str(), seed);
        // An assertion of Lockstep failed, or the tested service threw an exception. The run ends
        // here.
        outcome.end = End::Crashed;
        outcome.end_detail = failure.what();
    }
    watched.stop_following();
    if (has_downtime && outcome.end != End::Crashed && !simulation.is_scheduled())
        outcome.downtime = downtime.finish(simulation.simulated_world().now());
    const bool may_have_tied = !downtime.has_kept_first_leaders();
    simulation.report(outcome, may_have_tied);
    if (simulation.is_scheduled()) {
        simulation.give_verdicts(outcome);
        return outcome;
    }
    if (outcome.end == End::Finished) outcome.exercise = meter.exercise();
    if (outcome.exercise.no_work)
        outcome.marks.at(static_cast<std::size_t>(Mark::NoWorkDone)).reached = 1;
    if (draws_hasty_workers(scenario, settings)) outcome.exercise.idle = {};
    if (outcome.end != End::Crashed) {
        outcome.figures = figures->finish();
        effects.report(scenario, outcome);
        if (!meter.had_rivals()) outcome.effects.add(Effect::RunsWithoutRival);
        survival->report(ledger, outcome);
        waits.report(ledger, outcome);
        figures->work_gaps().judge(ledger, outcome);
    }
    if (outcome.exercise.no_grant)
        if (const auto obstacle = obstacle_of(settings, may_have_tied))
            outcome.effects.add(effect_of(*obstacle));
    simulation.give_verdicts(outcome);
    return outcome;
}

}  // namespace

Outcome run(const scenario::Scenario& scenario, std::uint64_t seed, const RunOptions& options) {
    try {
        return build_and_run(scenario, seed, options);
    } catch (const std::exception& failure) {
        if (is_lack_of_memory(failure)) throw OutOfMemory(scenario.name.c_str(), seed);
        // The scenario is invalid, or its service could not be built.
        Outcome outcome;
        outcome.seed = seed;
        outcome.end = End::Crashed;
        outcome.end_detail = failure.what();
        return outcome;
    }
}

}  // namespace lockstep::harness
