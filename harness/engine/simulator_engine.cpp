#include "harness/engine/simulator_engine.hpp"

#include "harness/checks/run_excuses.hpp"
#include "harness/checks/work_checks.hpp"
#include "harness/meters/downtime_meter.hpp"
#include "harness/meters/effect_meter.hpp"
#include "harness/meters/exercise_meter.hpp"
#include "harness/meters/figure_meter.hpp"
#include "harness/meters/marks.hpp"
#include "harness/meters/wait_meter.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "harness/simulation.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::harness {
namespace {

/// True if this seed drew a wait that is too short for a grant. Its workers are idle on purpose.
bool draws_hasty_workers(const scenario::Scenario& scenario, const scenario::Resolved& settings) {
    return gives_up_too_soon(settings) &&
           std::ranges::contains(scenario.draws, "workload.wait_max", &scenario::Choice::key);
}

RunOptions with_observer(RunOptions options, world::Observer& observer) {
    options.observer = &observer;
    return options;
}

class Simulator final : public Engine {
public:
    Simulator(const scenario::Scenario& scenario, scenario::Resolved settings,
              const RunOptions& options)
        : scenario_(scenario),
          settings_(std::move(settings)),
          meter_(settings_, scenario.swarm.has_value(), options.observer),
          downtime_(settings_),
          effects_(settings_),
          waits_(settings_),
          simulation_(settings_, with_observer(options, meter_)) {
        properties::Ledger& ledger = simulation_.ledger();
        meter_.stalls().write_to(ledger);
        meter_.listen_to(simulation_.state());
        if (waits_.applies()) add_meter(waits_);
        survival_ = std::make_unique<SurvivalObserver>(settings_, simulation_.service(), ledger);
        if (survival_->applies()) simulation_.observe(*survival_);
        add_meter(effects_);
        if (has_downtime()) add_meter(downtime_);
        figures_ = std::make_unique<FigureMeter>(settings_, simulation_.simulated_world());
        add_meter(*figures_);
    }

    void observe(world::Observer& observer) override { simulation_.observe(observer); }
    void run() override { simulation_.run(); }
    void finish(Outcome& outcome) override;
    void report_so_far(Outcome& outcome) const override {
        simulation_.report(outcome, true);
        simulation_.give_verdicts(outcome);
    }
    std::vector<LoggedEvent> take_log() override { return simulation_.take_log(); }
    const sim::World& simulated_world() const override { return simulation_.simulated_world(); }
    std::uint64_t events_so_far() const override { return simulation_.events_so_far(); }

private:
    void add_meter(Meter& meter) {
        simulation_.observe(meter);
        simulation_.state().add(meter);
    }
    /// The models of other services need no majority, or report too little of it.
    bool has_downtime() const { return is_own_service(settings_.service); }

    const scenario::Scenario& scenario_;
    const scenario::Resolved settings_;
    ExerciseMeter meter_;
    std::unique_ptr<FigureMeter> figures_;
    DowntimeMeter downtime_;
    EffectMeter effects_;
    WaitMeter waits_;
    std::unique_ptr<SurvivalObserver> survival_;
    Simulation simulation_;  ///< last, because its observers must outlive it
};

void Simulator::finish(Outcome& outcome) {
    properties::Ledger& ledger = simulation_.ledger();
    if (has_downtime() && outcome.end != End::Crashed)
        outcome.downtime = downtime_.finish(simulation_.simulated_world().now());
    const bool may_have_tied = !downtime_.has_kept_first_leaders();
    outcome.log = take_log();
    simulation_.report(outcome, may_have_tied);
    outcome.log.append_range(take_log());  // the report notes the state of servers that are stuck
    if (outcome.end == End::Finished) outcome.exercise = meter_.exercise();
    if (outcome.exercise.no_work)
        outcome.marks.at(static_cast<std::size_t>(Mark::NoWorkDone)).reached = 1;
    if (draws_hasty_workers(scenario_, settings_)) outcome.exercise.idle = {};
    if (outcome.end != End::Crashed) {
        outcome.figures = figures_->finish();
        effects_.report(scenario_, outcome);
        if (!meter_.had_rivals()) outcome.effects.add(Effect::RunsWithoutRival);
        survival_->report(ledger, outcome);
        waits_.report(ledger, outcome);
        check_work_gaps(figures_->work_gaps(), settings_, ledger, outcome);
    }
    if (outcome.exercise.no_grant)
        if (const auto obstacle = obstacle_of(settings_, may_have_tied))
            outcome.effects.add(effect_of(*obstacle));
    simulation_.give_verdicts(outcome);
}

}  // namespace

std::unique_ptr<Engine> make_simulator(const scenario::Scenario& scenario,
                                       scenario::Resolved settings, const RunOptions& options) {
    return std::make_unique<Simulator>(scenario, std::move(settings), options);
}

}  // namespace lockstep::harness
