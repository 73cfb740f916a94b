#include "harness/explore/settle.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/demands/faults.hpp"
#include "harness/engine/control_run.hpp"
#include "harness/explore/fault_trials.hpp"
#include "harness/explore/stop_signals.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::harness {
namespace {

using DemandState = SettledDemand::State;

constexpr std::uint64_t first_further_seed = 1'000'001;
/// Runs come in rounds that grow to this size. Their sizes do not depend on the number of jobs, and
/// so neither do the results.
constexpr std::uint64_t largest_round = 64;
/// The steps of trials that only a warning depends on, besides those of four average runs.
constexpr std::uint64_t steps_for_warnings = 5'000'000;
constexpr std::size_t many_faults = 30;
constexpr const char* out_of_time = "no time was left; increase --budget";

/// Makes the runs that the demands of one scenario need.
class Settler {
public:
    Settler(Tally& tally, std::size_t subject, const FurtherRuns& further)
        : tally_(tally), subject_(subject), further_(further) {}

    /// Empty unless something has ended the runs early.
    const std::string& obstacle() const { return obstacle_; }
    /// More time would not get past this obstacle.
    bool has_crashed() const { return has_crashed_; }

    void try_faults() {
        FaultTrials& trials = tally_.trials();
        if (trials.faults.empty() && !tally_.sample().empty())
            trials.faults = trials_for(scenario());
        for (std::uint64_t size = 1; trials.next_run < tally_.sample().size() && may_go_on();
             size = std::min(size * 2, largest_round)) {
            std::vector<FaultTrial> wanted;
            for (const FaultTrial& trial : trials.faults)
                if (wants_more(trial)) wanted.push_back({trial.kind, trial.listed});
            std::vector<RunWithFaults> runs;
            for (; trials.next_run < tally_.sample().size() && runs.size() < size;
                 ++trials.next_run)
                if (const RunWithFaults& run = tally_.sample()[trials.next_run];
                    std::ranges::any_of(wanted, [&](const FaultTrial& trial) {
                        return !trial.listed || run.fired.at(*trial.listed);
                    }))
                    runs.push_back(run);
            try_round(wanted, runs);
        }
    }

    void add_seeds() {
        for (std::uint64_t size = 1; wants_seeds() && may_go_on();
             size = std::min(size * 2, largest_round)) {
            run_round<bool>(
                first_further_seed + tally_.further_runs(), std::min(size, seeds_left()),
                [&](std::uint64_t seed) {
                    return JobResult<bool>{
                        true, further_.run ? further_.run(seed) : checked_run(scenario(), seed)};
                },
                [&](const JobResult<bool>& result) {
                    tally_.add_further(result.run);
                    if (further_.on_run) further_.on_run(subject_, result.run);
                    return wants_seeds() && may_go_on();
                });
            try_faults();
        }
    }

    std::uint64_t seeds_left() const {
        if (tally_.further_steps() >= most_further_steps) return 0;
        return most_further_seeds - tally_.further_runs();
    }

private:
    const scenario::Scenario& scenario() const { return further_.scenarios[subject_]; }

    bool may_go_on() {
        if (!obstacle_.empty()) return false;
        if (StopSignals::caught()) obstacle_ = "interrupted";
        if (further_.deadline && std::chrono::steady_clock::now() >= *further_.deadline)
            obstacle_ = out_of_time;
        if (further_.has_failed && further_.has_failed()) obstacle_ = "a run has failed";
        return obstacle_.empty();
    }

    bool is_demanded(const FaultTrial& trial) const {
        return further_.checks &&
               std::ranges::any_of(tally_.demands().list, [&](const Demand& one) {
                   return one.kind == DemandKind::FaultEffect && one.fault == trial.listed;
               });
    }

    std::uint64_t steps_to_warn() const {
        // With hundreds of faults, the warnings must not take far longer than the runs.
        if (tally_.trials().faults.size() > many_faults) return tally_.steps() * 3 / 2;
        return steps_for_warnings + (tally_.steps() / tally_.runs() * 4);
    }

    bool wants_more(const FaultTrial& trial) const {
        const std::uint64_t steps = tally_.trials().steps;
        if (trial.has_effect || trial.idle_runs >= most_further_seeds) return false;
        if (trial.listed && scenario().faults.at(*trial.listed).may_be_harmless) return false;
        if (is_demanded(trial))
            return trial.idle_runs < enough_to_see || steps < most_further_steps;
        return further_.warns && steps < steps_to_warn() && trial.idle_runs < runs_for_a_share;
    }

    bool wants_seeds() const {
        bool is_wanted = false;
        for (const Demand& demand : demands_on(tally_)) {
            if (is_lost(demand, tally_, seeds_left())) return false;
            is_wanted |=
                !is_met(demand, tally_) && (demand.kind != DemandKind::FaultEffect ||
                                            count_of_listed(demand.fault, tally_).started == 0 ||
                                            wants_more(trial_of(demand.fault, tally_)));
        }
        return is_wanted && seeds_left() > 0;
    }

    void try_round(const std::vector<FaultTrial>& wanted, const std::vector<RunWithFaults>& runs) {
        const bool decides =
            std::ranges::any_of(wanted, [this](const FaultTrial& one) { return is_demanded(one); });
        const std::uint64_t most_steps = decides ? UINT64_MAX : steps_to_warn();
        run_round<TrialsOfRun>(
            0, runs.size(),
            [&](std::uint64_t place) {
                const RunWithFaults& run = runs[place];
                const auto variant =
                    further_.variant ? std::optional(further_.variant(run)) : std::nullopt;
                return JobResult<TrialsOfRun>{
                    try_without(wanted, scenario(), run.seed, variant, most_steps)};
            },
            [&](const JobResult<TrialsOfRun>& result) {
                has_crashed_ = !result.value;
                if (has_crashed_) {
                    obstacle_ = fmt::format("seed {} crashed without one of its faults ({})",
                                            runs[result.run.seed].seed, result.run.end_detail);
                    return false;
                }
                tally_.trials().steps += result.value->steps;
                tally_.trials().add(result.value->faults);
                return true;
            });
    }

    /// Calls `take` with the result of each job in order, until it returns false.
    template <class T>
    void run_round(std::uint64_t first, std::uint64_t count,
                   const std::function<JobResult<T>(std::uint64_t)>& job,
                   const std::function<bool(const JobResult<T>&)>& take) {
        bool goes_on = count > 0;
        if (further_.workers.jobs == 0)
            for (std::uint64_t i = 0; goes_on && i < count; ++i) goes_on = take(job(first + i));
        if (further_.workers.jobs == 0 || !goes_on) return;
        ExplorePlan plan{.first_seed = first,
                         .seeds = count,
                         .jobs = further_.workers.jobs,
                         .watchdog = further_.workers.watchdog,
                         .enough = [&] { return !goes_on; },
                         .repeat_crashes = true};
        if (further_.deadline)
            plan.budget = std::max(std::chrono::ceil<std::chrono::milliseconds>(
                                       *further_.deadline - std::chrono::steady_clock::now()),
                                   std::chrono::milliseconds(1));
        const Exploration ran = run_jobs<T>(
            plan, [&](std::size_t, std::uint64_t number) { return job(number); },
            [&](std::size_t, const JobResult<T>& result) { goes_on = take(result); });
        if (ran.interrupted) obstacle_ = "interrupted";
        if (ran.out_of_time) obstacle_ = out_of_time;
        if (!ran.given_up.empty())
            obstacle_ = first == 0 ? "a run without one of its faults had no result in time"
                                   : fmt::format("seed {} had no result in time",
                                                 ran.given_up.front().seed);
    }

    Tally& tally_;
    std::size_t subject_;
    const FurtherRuns& further_;
    std::string obstacle_;
    bool has_crashed_ = false;
};

/// `seeds_left` further runs were allowed, and have not been made.
void add_results(const Tally& tally, std::uint64_t seeds_left, Settled::OfScenario& settled) {
    const std::vector<Demand> demands = demands_on(tally);
    const auto is_hopeless = [&](const Demand& one) { return is_lost(one, tally, seeds_left); };
    const bool has_ended_early = !settled.obstacle.empty() || tally.runs() == 0 ||
                                 (seeds_left > 0 && std::ranges::any_of(demands, is_hopeless));
    bool lacks_grants = false;
    for (const Demand& demand : demands) {
        SettledDemand& one =
            settled.demands.emplace_back(demand, DemandState::Met, runs_that_meet(demand, tally));
        if (is_met(demand, tally)) {
            if (demand.is_verified && demand.share.value > 0 && tally.runs() < runs_for_a_share)
                settled.not_checked.push_back(
                    fmt::format("share {} (it needs {} runs)", demand.subject, runs_for_a_share));
            continue;
        }
        // Without grants, all else is missing, too.
        const bool is_open = lacks_grants || lacks_trials(demand, tally) ||
                             (has_ended_early && !is_hopeless(demand));
        one.state = is_open ? DemandState::Open : DemandState::Unmet;
        one.lack = lack_text(demand, tally);
        lacks_grants |= demand.kind == DemandKind::Grant && !is_open;
    }
}

Settled::OfScenario settle_one(Tally& tally, std::size_t subject, const FurtherRuns* further) {
    Settled::OfScenario settled{
        tally.scenario(), tally.runs() > 0, {}, tally.demands().not_checked};
    if (further != nullptr) settled.obstacle = further->obstacle;
    if (further == nullptr || !settled.has_runs || !settled.obstacle.empty()) {
        add_results(tally, 0, settled);
        return settled;
    }
    Settler settler(tally, subject, *further);
    settler.try_faults();
    if (further->adds_seeds && !further->variant) settler.add_seeds();
    settled.obstacle = settler.obstacle();
    add_results(tally, further->adds_seeds ? settler.seeds_left() : 0, settled);
    for (SettledDemand& one : settled.demands)
        if (one.state == DemandState::Open && settler.has_crashed())
            one = {one.demand, DemandState::Unmet, one.runs, settled.obstacle};
    return settled;
}

/// Gives the demands that runs with other settings have missed a chance with the scenario's own.
void settle_apart(Settled::OfScenario& settled, const Tally& tally, std::size_t subject,
                  FurtherRuns further) {
    Demands rest = tally.demands();
    rest.list.clear();
    std::erase_if(settled.demands, [&](const SettledDemand& one) {
        const bool is_spoilt = one.demand.share.value == 0 && is_lost(one.demand, tally, 0);
        if (one.state == DemandState::Met || is_spoilt) return false;
        rest.list.push_back(one.demand);
        return true;
    });
    Tally apart(tally.scenario(), rest);
    further.variant = {};
    further.warns = false;
    Settler settler(apart, subject, further);
    settler.add_seeds();
    settled.obstacle = settler.obstacle();
    add_results(apart, settler.seeds_left(), settled);
}

std::vector<std::string> open_demands(const Settled::OfScenario& settled) {
    std::vector<std::string> names;
    for (const SettledDemand& one : settled.demands)
        if (one.state == DemandState::Open)
            names.push_back(fmt::format("{}{}{}", name_of(one.demand.kind),
                                        one.demand.subject.empty() ? "" : " ", one.demand.subject));
    return names;
}

}  // namespace

bool lacks_trials(const Demand& demand, const Tally& tally) {
    const FaultTrial trial = trial_of(demand.fault, tally);
    return demand.kind == DemandKind::FaultEffect && !trial.has_effect &&
           trial.idle_runs < std::min(count_of_listed(demand.fault, tally).started, enough_to_see);
}

Settled settle(std::span<Tally> tallies, const FurtherRuns* further) {
    std::vector<Settled::OfScenario> all;
    for (std::size_t i = 0; i < tallies.size(); ++i) {
        all.push_back(settle_one(tallies[i], i, further));
        if (further != nullptr && further->variant)
            settle_apart(all.back(), tallies[i], i, *further);
    }
    return Settled(std::move(all));
}

std::span<const SettledDemand> Settled::demands(std::size_t subject) const {
    if (subject >= scenarios_.size()) return {};
    return scenarios_[subject].demands;
}

std::vector<std::string> Settled::inconclusive_reasons(std::size_t subject) const {
    std::vector<std::string> texts;
    for (const SettledDemand& one : demands(subject))
        if (one.state == DemandState::Unmet && !std::ranges::contains(texts, one.lack))
            texts.push_back(one.lack);
    return texts;
}

std::vector<std::string> Settled::not_checked(std::size_t subject) const {
    if (subject >= scenarios_.size()) return {};
    std::vector<std::string> all = open_demands(scenarios_[subject]);
    all.append_range(scenarios_[subject].not_checked);
    return all;
}

void Settled::add_to(OverallVerdict& verdict) const {
    std::vector<std::string> open;
    for (std::size_t i = 0; i < scenarios_.size(); ++i) {
        const OfScenario& one = scenarios_[i];
        const std::vector<std::string> unmet = inconclusive_reasons(i);
        for (const std::string& text : unmet)
            verdict.add(Status::Inconclusive, one.name + ": " + text);
        if (const auto names = open_demands(one); unmet.empty() && one.has_runs && !names.empty())
            open.push_back(fmt::format(
                "{}: these demands are open: {}; {}", one.name, joined(names),
                one.obstacle.empty()
                    ? "only the program that made the runs can repeat them, so merge with that"
                    : one.obstacle));
    }
    if (verdict.has_failed()) return;
    if (const auto idle = std::ranges::count(scenarios_, false, &OfScenario::has_runs); idle > 0)
        verdict.add(Status::Undecided,
                    fmt::format("{} of {} scenarios had no run", idle, scenarios_.size()));
    else if (open.size() > 1)
        verdict.add(Status::Undecided,
                    fmt::format("{}. That also holds for {}", open.front(),
                                text::counted(open.size() - 1, "other scenario")));
    else
        verdict.add_each(Status::Undecided, open);
}

}  // namespace lockstep::harness
