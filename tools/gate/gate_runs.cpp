#include "tools/gate/gate_runs.hpp"

#include "core/base/hash.hpp"
#include "harness/engine/control_run.hpp"
#include "harness/explore/determinism.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/services.hpp"
#include "harness/workers/own_worker.hpp"
#include "scenarios/world/service_rules.hpp"
#include "tools/gate/plan_weights.hpp"
#include "tools/gate/probes.hpp"
#include "tools/gate/seed_order.hpp"
#include "tools/gate/turns.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <deque>
#include <functional>
#include <iterator>
#include <numeric>
#include <optional>
#include <utility>

namespace lockstep::gate {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds watchdog{600'000};
/// A run is never given up sooner, however little is left of the budget.
constexpr std::chrono::milliseconds least_watchdog{10'000};
/// Percentages of the budget after which no new seed starts. A failure needs time for its cause,
/// the baseline and its repro.
constexpr int seeds_until = 92;
constexpr int seeds_until_after_failure = 60;
/// A turn takes about this part of the budget, within these limits.
constexpr int turns_in_budget = 60;
constexpr std::chrono::milliseconds shortest_turn{100};
constexpr std::chrono::milliseconds longest_turn{5'000};
/// Finding the cause of a failure takes at most about as long as this many runs.
constexpr std::uint64_t runs_for_a_cause = 20;

constexpr std::uint64_t most_swarm_seeds = 5'000;
constexpr std::uint64_t catalogue_swarm_runs = 15'000;
/// Each swarm of the catalogue gets this many further seeds before their weights count.
constexpr std::uint64_t early_swarm_seeds = 10;
constexpr std::uint64_t least_random_runs = 1'000;
constexpr std::uint64_t least_runs_of_one = 100;

/// A user's program tests the service that it adds. Lockstep tests all but its models.
bool is_own(const scenario::Scenario& scenario) {
    const std::string& service = scenario.service;
    if (!harness::own_workers().empty()) return true;  // the worker is tested, on any service
    if (harness::default_service() != "raft") return service == harness::default_service();
    const harness::ServiceEntry* entry = harness::find_service(service);
    return entry == nullptr || entry->built_in_as.empty() || harness::runs_own_code(scenario);
}

struct RunCost {
    std::int64_t microseconds = 0;    ///< of processor time
    std::vector<std::size_t> probes;  ///< the places of those that the run reached
};
auto members_of(RunCost& cost) {
    return std::tie(cost.microseconds, cost.probes);
}
using TimedRun = harness::JobResult<RunCost>;

TimedRun timed_run(const scenario::Scenario& scenario, std::uint64_t seed) {
    const std::clock_t before = std::clock();
    const ProbeWatch probes;
    harness::Outcome outcome = harness::checked_run(scenario, seed);
    const std::int64_t time = std::int64_t{std::clock() - before} * 1'000'000 / CLOCKS_PER_SEC;
    return {RunCost{time, probes.reached()}, std::move(outcome)};
}

/// Returns the scenarios with a swarm. If some of them test this program's own service, returns
/// only those.
std::vector<std::size_t> swarm_subjects(const GatePlan& plan) {
    std::vector<std::size_t> own;
    std::vector<std::size_t> others;
    for (std::size_t i = 0; i < plan.scenarios.size(); ++i)
        if (plan.scenarios[i].swarm) (is_own(plan.scenarios[i]) ? own : others).push_back(i);
    return own.empty() ? others : own;
}

/// A run behind HTTP costs about twice as much, and finds fewer bugs in a second.
SeedOrder swarm_order(const GatePlan& plan, std::uint64_t first_seed, std::uint64_t seeds) {
    SeedOrder order{{}, first_seed, seeds};
    for (const std::size_t i : swarm_subjects(plan)) {
        const scenario::Scenario& swarm = plan.scenarios[i];
        if (plan.whole_catalogue && is_repeated_swarm(swarm.name))
            order.rare.push_back(i);
        else
            (swarm.service == "lockstepd" ? order.minor : order.major).push_back(i);
    }
    if (order.major.empty()) std::swap(order.major, order.minor);
    return order;
}

/// Without a fault plan, each seed draws its own moves. Such a scenario is a search of its own.
bool draws_moves(const scenario::Scenario& scenario) {
    return !harness::engine_of(scenario.service).has_fault_plan;
}

/// True if each seed has the same settings and faults, so that a further seed shows little.
bool draws_nothing(const scenario::Scenario& scenario) {
    return !scenario.swarm && scenario.draws.empty() && !draws_moves(scenario);
}

struct SampledRun {
    std::size_t subject = 0;
    std::uint64_t seed = 0;
    std::uint64_t digest = 0;
    std::uint64_t draw = 0;
};

/// Selects a share of the runs by a hash, and at least one run of each scenario.
class Sampler {
public:
    Sampler(std::size_t subjects, std::uint64_t share_ppm) : share_(share_ppm), lowest_(subjects) {}

    void offer(std::size_t subject, const harness::Outcome& outcome) {
        if (share_ == 0 || outcome.end == harness::End::Crashed) return;
        const std::uint64_t draw = hash_words(outcome.seed, subject) % 1'000'000;
        const SampledRun run{subject, outcome.seed, outcome.digest, draw};
        if (draw < share_) picked_.push_back(run);
        auto& lowest = lowest_[subject];
        if (!lowest || draw < lowest->draw) lowest = run;
    }
    std::vector<SampledRun> picked() const {
        auto all = picked_;
        for (const auto& lowest : lowest_)
            if (lowest && lowest->draw >= share_) all.push_back(*lowest);
        return all;
    }

private:
    std::uint64_t share_;
    std::vector<SampledRun> picked_;
    std::vector<std::optional<SampledRun>> lowest_;
};

class GateRunner {
public:
    GateRunner(const GatePlan& plan, Clock::time_point begin, const GateProgress& on_progress)
        : plan_(plan),
          begin_(begin),
          on_progress_(on_progress),
          sampler_(plan.scenarios.size(), plan.twice_ppm),
          fresh_times_(plan.scenarios.size()) {}

    GateReport go() {
        report_.base = plan_.base;
        report_.fresh_from = seed_of(plan_.base);
        report_.corpus_seeds = plan_.corpus;
        report_.fresh_seeds = plan_.seeds;
        report_.min_seeds = plan_.min_seeds;
        report_.pr = plan_.pr;
        report_.budget = plan_.budget;
        report_.probes = harness::declared_probes();
        begin_batches();
        plan_stages();
        if (!plan_.has_failed) take_turns();
        harness::Settled settled = settle_demands();
        report_.warnings = harness::author_warnings(plan_.scenarios, report_.all);
        count_searches();
        if (!report_.interrupted) run_twice();
        std::ranges::stable_sort(report_.service_times, std::greater(), &ServiceTime::time);
        report_.elapsed = elapsed();
        return {std::move(report_), std::move(settled)};
    }

private:
    std::chrono::milliseconds elapsed() const { return harness::time_since(begin_); }
    harness::ExplorePlan plan_until(int percent) const {
        harness::ExplorePlan plan;
        plan.jobs = plan_.jobs;
        plan.repeat_crashes = true;
        plan.budget = time_left(plan_, begin_, percent);
        plan.watchdog = plan_.budget.count() == 0
                            ? watchdog
                            : std::clamp(time_left(plan_, begin_), least_watchdog, watchdog);
        return plan;
    }

    void begin_batches() {
        harness::Batch& all = report_.all;
        all.repeats = plan_.repeats;
        all.whole_catalogue = plan_.whole_catalogue;
        for (const scenario::Scenario& one : plan_.scenarios) {
            const harness::Origin origin =
                harness::origin_of(one, plan_.repeats[all.tallies.size()], plan_.has_names);
            all.tallies.emplace_back(
                one.name,
                without_measured_shares(harness::demands_of(one, origin), one.name, plan_.rates));
            if (plan_.causes_decide) all.tallies.back().keep_all_failures();
        }
        report_.corpus = report_.fresh = report_.further = all;
    }

    struct Stage {
        std::string name;
        SeedOrder order;
        harness::Batch* batch;
        bool needed = false;  ///< the gate is undecided without it
        /// For the seeds beyond GatePlan::seeds, which the report counts apart.
        harness::Exploration* extra = nullptr;
        std::uint64_t* extra_failed = nullptr;
        bool comes_last = false;
        std::uint64_t done = 0;
        Clock::duration time{};  ///< of the runs that are done
    };
    using Queue = std::deque<Stage>;
    Queue& queue(Lane lane) { return queues_.at(static_cast<std::size_t>(lane)); }

    void add_stage(Lane lane, Stage stage) {
        const std::uint64_t size = stage.order.size();
        stage.batch->exploration.total += size;
        report_.all.exploration.total += size;
        if (stage.extra != nullptr) stage.extra->total += size;
        if (size > 0) queue(lane).push_back(std::move(stage));
    }

    /// Each scenario has all its fresh seeds in one lane, so it runs them in ascending order.
    void plan_stages() {
        swarms_ = swarm_subjects(plan_);
        report_.swarm_seeds = plan_.swarm_seeds;
        for (const std::size_t i : swarms_)
            report_.swarm_scenarios.push_back(plan_.scenarios[i].name);
        std::vector<std::size_t> all(plan_.scenarios.size());
        std::iota(all.begin(), all.end(), 0);
        const auto dear = [this](std::size_t i) {
            return plan_.whole_catalogue && plan_.swarm_seeds > 0 &&
                   is_dear(plan_.scenarios[i].name);
        };
        std::ranges::stable_partition(all, std::not_fn(dear));
        add_stage(Lane::Fixed, {"corpus", {all, 1, plan_.corpus}, &report_.corpus, true});
        std::array<std::vector<std::size_t>, lane_count> subjects;
        for (const std::size_t i : all)
            subjects.at(static_cast<std::size_t>(lane_of(i))).push_back(i);
        const std::uint64_t from = report_.fresh_from;
        const std::uint64_t needed = std::min(plan_.min_seeds, plan_.seeds);
        report_.spared_fresh_runs =
            static_cast<std::uint64_t>(std::ranges::count_if(all, dear)) * (plan_.seeds - needed);
        for (const Lane lane : {Lane::Adversary, Lane::Swarms, Lane::Fixed}) {
            const auto& own = subjects.at(static_cast<std::size_t>(lane));
            add_stage(lane, {"fresh seeds", {own, from, needed}, &report_.fresh, true});
            for (const bool last : {false, true}) {
                Stage further{
                    "fresh seeds", {own, from + needed, plan_.seeds - needed}, &report_.fresh};
                std::erase_if(further.order.major, [&](std::size_t i) {
                    return draws_nothing(plan_.scenarios[i]) != last || dear(i);
                });
                further.comes_last = last;
                add_stage(lane, std::move(further));
            }
        }
        plan_extra_stages(subjects.front(), from + plan_.seeds);
    }

    void plan_extra_stages(const std::vector<std::size_t>& adversaries, std::uint64_t from) {
        for (const std::size_t i : adversaries)
            add_stage(Lane::Adversary, {"adversary",
                                        {{i}, from, share_of(i, plan_.adversary_seeds)},
                                        &report_.fresh,
                                        false,
                                        &report_.adversary,
                                        &report_.adversary_failed});
        const std::uint64_t early =
            plan_.whole_catalogue ? std::min(early_swarm_seeds, plan_.swarm_seeds) : 0;
        for (const SeedOrder& order : {SeedOrder{swarms_, from, early},
                                       swarm_order(plan_, from + early, plan_.swarm_seeds - early)})
            add_stage(Lane::Swarms, {"swarm seeds", order, &report_.fresh, false, &report_.swarm,
                                     &report_.swarm_failed});
    }

    /// Returns an adversary's share of the runs, rounded up.
    std::uint64_t share_of(std::size_t adversary, std::uint64_t runs) const {
        if (!plan_.whole_catalogue) return runs;
        const std::uint64_t percent = adversary_percent(plan_.scenarios[adversary].name);
        return runs / 100 * percent + (runs % 100 * percent + 99) / 100;
    }

    std::uint64_t runs_of_swarms() const {
        std::uint64_t runs = 0;
        for (const std::size_t i : swarms_) runs += report_.fresh.tallies[i].runs();
        return runs;
    }

    Lane lane_of(std::size_t subject) const {
        if (plan_.adversary_seeds > 0 && draws_moves(plan_.scenarios[subject]))
            return Lane::Adversary;
        const bool draws = plan_.swarm_seeds > 0 && std::ranges::binary_search(swarms_, subject);
        return draws ? Lane::Swarms : Lane::Fixed;
    }

    /// True if the swarms have their required runs, and an adversary has not. More runs of the
    /// swarms would then only delay the moment from which the gate can pass.
    bool waits_only_for_adversary() const {
        return runs_of_swarms() >= plan_.min_random_runs &&
               std::ranges::any_of(queues_[static_cast<std::size_t>(Lane::Adversary)],
                                   [&](const Stage& stage) { return missing_runs_of(stage) > 0; });
    }

    /// Returns how many of its required runs the stage's first adversary lacks.
    std::uint64_t missing_runs_of(const Stage& stage) const {
        const std::size_t adversary = stage.order.major.front();
        const std::uint64_t required = share_of(adversary, plan_.min_random_runs);
        return required - std::min(required, report_.fresh.tallies[adversary].runs());
    }

    /// Drops the stages that are over, and returns what each lane has left.
    Turns::Open open_work() {
        using Work = Turns::Work;
        const bool late = plan_.budget.count() > 0 && elapsed() >= plan_.budget * seeds_until / 100;
        Turns::Open open{};
        for (std::size_t lane = 0; lane < lane_count; ++lane) {
            Queue& stages = queues_[lane];
            for (; !stages.empty(); stages.pop_front()) {
                const Stage& stage = stages.front();
                if (stage.done == stage.order.size() || report_.interrupted) continue;
                if (!late && !yields_to_failures(stage)) break;
                if (!is_decided()) note_out_of_time(stage);
            }
            if (stages.empty()) continue;
            open[lane] = stages.front().needed ? Work::Needed : Work::Optional;
            if (stages.front().comes_last) open[lane] = Work::Last;
        }
        Work& swarms = open[static_cast<std::size_t>(Lane::Swarms)];
        if (swarms == Work::Optional && waits_only_for_adversary()) swarms = Work::Last;
        if (swarms == Work::Optional && plan_.whole_catalogue && plan_.min_random_runs > 0 &&
            runs_of_swarms() < swarms_.size() * (plan_.seeds + early_swarm_seeds))
            swarms = Work::Early;
        if (plan_.min_random_runs == 0 && std::ranges::contains(open, Work::Needed))
            std::ranges::replace(open, Work::Optional, Work::None);
        return open;
    }

    void note_out_of_time(const Stage& stage) {
        if (stage.extra != nullptr)
            stage.extra->out_of_time = true;
        else
            stage.batch->exploration.out_of_time = report_.all.exploration.out_of_time = true;
    }

    /// A turn has a number of runs, not a time: so each run that has begun counts.
    std::uint64_t runs_in(Clock::duration length, const Stage& stage) const {
        const std::uint64_t least = 2 * std::uint64_t{plan_.jobs};
        return std::clamp(stage.done * static_cast<std::uint64_t>(length.count()) /
                              static_cast<std::uint64_t>(stage.time.count() + 1),
                          least, std::max(least, 4 * stage.done));
    }

    /// Each of the stages has one adversary. Moves the one that has had the least of its share to
    /// the front, and returns how many runs it may have. The required runs of all come first.
    std::uint64_t choose_adversary(Queue& stages) const {
        const auto next = std::ranges::min_element(stages, {}, [&](const Stage& stage) {
            const std::size_t adversary = stage.order.major.front();
            return report_.fresh.tallies[adversary].runs() * 10'000 / share_of(adversary, 100);
        });
        if (next != stages.begin()) std::swap(stages.front(), *next);
        const std::uint64_t missing = missing_runs_of(stages.front());
        return missing > 0 ? missing : UINT64_MAX;
    }

    void take_turns() {
        const auto length = plan_.budget.count() == 0 ? longest_turn
                                                      : std::clamp(plan_.budget / turns_in_budget,
                                                                   shortest_turn, longest_turn);
        Turns turns(length * 2);
        bool has_settled = false;
        for (Turns::Open open = open_work(); const auto lane = turns.next(open);
             open = open_work()) {
            Queue& own = queue(*lane);
            std::uint64_t runs = UINT64_MAX;
            if (own.front().extra == &report_.adversary && own.size() > 1) {
                runs = choose_adversary(own);
                runs = std::min(runs, runs_in(length / std::ssize(own), own.front()));
            } else if (std::ranges::count(open, Turns::Work::None) < std::ssize(open) - 1) {
                runs = runs_in(length, own.front());
            }
            Stage& stage = own.front();
            if (is_time_to_settle(stage, open) && !std::exchange(has_settled, true))
                settle_demands();
            if (report_.interrupted) break;
            const auto began = Clock::now();
            const bool whole = take_turn(stage, std::min(runs, stage.order.size() - stage.done));
            const auto time = Clock::now() - began;
            stage.time += time;
            turns.took(*lane, open, std::chrono::duration_cast<std::chrono::microseconds>(time));
            if (!whole) own.pop_front();
        }
        report_.stopped_at_failure = is_decided() && plan_.min_random_runs > 0;
    }

    /// True once the required runs have had their chance to meet the demands. The stages that are
    /// left may take all of the budget.
    bool is_time_to_settle(const Stage& next, const Turns::Open& open) const {
        if (std::ranges::contains(open, Turns::Work::Needed)) return false;
        return plan_.whole_catalogue ? runs_of_swarms() >= plan_.min_random_runs
                                     : next.extra != nullptr;
    }

    harness::Settled settle_demands() {
        harness::FurtherRuns further{
            .scenarios = plan_.scenarios,
            .workers = plan_until(100),
            .has_failed =
                [&] { return plan_.has_failed || (failed_ && plan_.every_failure_blocks); },
            .on_run =
                [&](std::size_t subject, const harness::Outcome& outcome) {
                    ++report_.all.exploration.total;
                    count_run(report_.further.tallies[subject], subject, outcome);
                    tell_progress("further seeds");
                }};
        if (plan_.budget.count() > 0) further.deadline = begin_ + plan_.budget;
        harness::Settled settled = harness::settle(report_.all.tallies, &further);
        report_.interrupted = report_.interrupted || harness::StopSignals::caught();
        return settled;
    }

    void count_searches() {
        RandomSearch swarms{"the swarms"};
        for (std::size_t i = 0; i < plan_.scenarios.size(); ++i) {
            const std::uint64_t runs = report_.fresh.tallies[i].runs();
            if (draws_moves(plan_.scenarios[i])) {
                report_.searches.push_back(
                    {plan_.scenarios[i].name, runs,
                     std::min(share_of(i, plan_.min_random_runs),
                              plan_.seeds + share_of(i, plan_.adversary_seeds)),
                     fresh_times_[i]});
            } else if (std::ranges::binary_search(swarms_, i)) {
                swarms.runs += runs;
                swarms.time += fresh_times_[i];
            }
        }
        swarms.least =
            std::min(plan_.min_random_runs, swarms_.size() * plan_.seeds + report_.swarm.total);
        if (!swarms_.empty()) report_.searches.push_back(std::move(swarms));
    }

    void count_time(std::size_t subject, const RunCost& cost) {
        const std::string& service = plan_.scenarios[subject].service;
        std::vector<ServiceTime>& times = report_.service_times;
        auto own = std::ranges::find(times, service, &ServiceTime::service);
        if (own == times.end()) own = times.insert(own, {service});
        own->time += std::chrono::microseconds(cost.microseconds);
    }

    bool is_decided() const {
        return failed_ && plan_.every_failure_blocks &&
               report_.swarm.total + report_.adversary.total > 0;
    }

    bool yields_to_failures(const Stage& stage) const {
        if (is_decided()) return !stage.needed || plan_.min_random_runs > 0;
        if (!failed_ || stage.needed || plan_.budget.count() == 0) return false;
        return elapsed() >= plan_.budget * seeds_until_after_failure / 100 ||
               (plan_.causes_decide &&
                elapsed() + time_for_causes() >= plan_.budget * seeds_until / 100);
    }

    std::chrono::milliseconds time_for_causes() const {
        const harness::Totals sum = harness::totals(report_.all);
        if (sum.failed < harness::Tally::failures_kept) return {};
        return elapsed() * static_cast<std::int64_t>(runs_for_a_cause * sum.failed) /
               static_cast<std::int64_t>(sum.runs);
    }

    /// Counts the runs of all stages together, so that the count never starts again.
    void tell_progress(const std::string& stage) const {
        if (!on_progress_) return;
        on_progress_(stage, {harness::totals(report_.all).runs, report_.all.exploration.total, 0,
                             elapsed(), plan_.budget});
    }

    void count_run(harness::Tally& of_stage, std::size_t subject, const harness::Outcome& outcome) {
        of_stage.add(outcome);
        gate::count_run(report_.run_counts, plan_.scenarios, subject, of_stage.demands(), outcome);
        sampler_.offer(subject, outcome);
        failed_ = failed_ || of_stage.failed() > 0;
    }

    void count_run(Stage& stage, std::size_t subject, const TimedRun& timed) {
        const harness::Outcome& outcome = timed.run;
        harness::Tally& tally = stage.batch->tallies[subject];
        const std::uint64_t failed_before = tally.failed();
        count_run(tally, subject, outcome);
        report_.all.tallies[subject].add(outcome);
        if (const std::optional<RunCost>& cost = timed.value) {
            count_time(subject, *cost);
            for (const std::size_t place : cost->probes) ++report_.probes.at(place).runs;
            if (stage.batch == &report_.fresh)
                fresh_times_[subject] += std::chrono::microseconds(cost->microseconds);
        }
        if (stage.extra != nullptr) *stage.extra_failed += tally.failed() - failed_before;
        ++stage.done;
    }

    /// Runs the next seeds of the stage. Returns false if something ended the stage meanwhile.
    bool take_turn(Stage& stage, std::uint64_t runs) {
        const SeedOrder& order = stage.order;
        const std::uint64_t first = stage.done;
        // The "seeds" of this exploration are the places in the order.
        harness::ExplorePlan plan = plan_until(seeds_until);
        plan.first_seed = first;
        plan.seeds = runs;
        if (!stage.needed || plan_.min_random_runs > 0)
            plan.enough = [&] { return yields_to_failures(stage); };
        harness::Exploration ran = harness::run_jobs<RunCost>(
            plan,
            [&](std::size_t, std::uint64_t place) {
                return timed_run(plan_.scenarios[order[place].subject], order[place].seed);
            },
            [&](std::size_t, TimedRun timed) {
                const auto [subject, seed] = order[timed.run.seed];
                timed.run.seed = seed;
                count_run(stage, subject, timed);
            },
            [&](const harness::ExploreProgress&) { tell_progress(stage.name); });
        const std::uint64_t done = stage.done - first;  // without the runs that came too late
        report_.interrupted = stage.batch->exploration.interrupted = ran.interrupted;
        for (harness::GivenUp& one : ran.given_up)
            one = {order[one.seed].subject, order[one.seed].seed};
        for (harness::Exploration* sum :
             {&stage.batch->exploration, &report_.all.exploration, stage.extra}) {
            if (sum == nullptr) continue;
            sum->done += done;
            sum->given_up.append_range(ran.given_up);
            sum->elapsed += ran.elapsed;
        }
        if (done < runs && !is_decided() &&
            (ran.out_of_time || (ran.ended_early && ran.given_up.empty())))
            note_out_of_time(stage);
        return done == runs;
    }

    /// Runs the sample again with other workers, in a different order, and with heap noise.
    void run_twice() {
        auto sample = sampler_.picked();
        report_.sampled = sample.size();
        if (sample.empty()) return;
        std::ranges::reverse(sample);
        harness::ExplorePlan plan = plan_until(100);
        plan.subjects = sample.size();
        plan.seeds = 1;
        harness::run_jobs<RunCost>(
            plan,
            [&](std::size_t subject, std::uint64_t) {
                const SampledRun& again = sample[subject];
                const harness::HeapNoise noise(hash_words(again.seed, subject));
                return timed_run(plan_.scenarios[again.subject], again.seed);
            },
            [&](std::size_t subject, const TimedRun& timed) {
                const harness::Outcome& outcome = timed.run;
                const SampledRun& first = sample[subject];
                ++report_.ran_twice;
                if (timed.value) count_time(first.subject, *timed.value);
                if (!outcome.stray_crash.empty())
                    report_.stray_crashes.push_back({outcome.stray_crash, 1});
                if (outcome.digest != first.digest)
                    report_.differing.push_back(
                        {first.subject, first.seed, first.digest, outcome.digest});
            },
            [&](const harness::ExploreProgress& progress) {
                if (on_progress_) on_progress_("second runs", progress);
            });
    }

    const GatePlan& plan_;
    const Clock::time_point begin_;
    const GateProgress& on_progress_;
    Sampler sampler_;
    GateRuns report_;
    bool failed_ = false;
    std::vector<std::size_t> swarms_;  ///< in ascending order
    std::array<Queue, lane_count> queues_;
    std::vector<std::chrono::microseconds> fresh_times_;  ///< by scenario
};

}  // namespace

std::uint64_t usual_swarm_seeds(const GatePlan& plan) {
    if (!plan.whole_catalogue) return most_swarm_seeds;
    const SeedOrder round = swarm_order(plan, 0, SeedOrder::round_seeds);
    const std::uint64_t rounds = catalogue_swarm_runs / std::max<std::uint64_t>(round.size(), 1);
    return std::min(most_swarm_seeds, rounds * round.seeds);
}

std::uint64_t usual_random_runs(const GatePlan& plan) {
    const auto adversaries = std::ranges::count_if(plan.scenarios, draws_moves);
    return std::min(least_random_runs, least_runs_of_one * (swarm_subjects(plan).size() +
                                                            static_cast<std::size_t>(adversaries)));
}

std::chrono::milliseconds time_left(const GatePlan& plan, Clock::time_point begin, int percent) {
    if (plan.budget.count() == 0) return plan.budget;
    return std::max(plan.budget * percent / 100 - harness::time_since(begin),
                    std::chrono::milliseconds(1));
}

GateReport run_corpus_and_fresh(const GatePlan& plan, Clock::time_point begin,
                                const GateProgress& on_progress) {
    return GateRunner(plan, begin, on_progress).go();
}

}  // namespace lockstep::gate
