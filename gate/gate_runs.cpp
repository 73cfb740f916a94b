#include "gate/gate_runs.hpp"

#include "core/base/hash.hpp"
#include "harness/built_in.hpp"
#include "harness/determinism.hpp"
#include "harness/failure_kinds.hpp"
#include "harness/services.hpp"

#include "gate/seed_order.hpp"

#include <algorithm>
#include <ctime>
#include <functional>
#include <iterator>
#include <numeric>
#include <optional>
#include <utility>

namespace lockstep::harness {
namespace {

using Clock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds watchdog{600'000};
/// A run is never given up sooner, however little is left of the budget.
constexpr std::chrono::milliseconds least_watchdog{10'000};
/// Percentages of the budget after which no new seed starts. A failure needs time for its cause,
/// the baseline and its repro.
constexpr int seeds_until = 92;
constexpr int seeds_until_after_failure = 60;
/// Swarm seeds end at this percentage of these times, if other scenarios still have seeds to run.
constexpr int swarm_share = 80;
/// Finding the cause of a failure takes at most about as long as this many runs.
constexpr std::uint64_t runs_for_a_cause = 20;

constexpr std::uint64_t most_swarm_seeds = 5'000;
constexpr std::uint64_t catalogue_swarm_runs = 16'000;

/// A user's program tests the service that it adds. Lockstep tests all but its models.
bool is_own(const std::string& service) {
    if (default_service() != "raft") return service == default_service();
    return std::ranges::count(models(), service, &ServiceEntry::name) == 0;
}

/// Puts the microseconds of processor time that the run took into Outcome::measured.
Outcome timed_run(const scenario::Scenario& scenario, std::uint64_t seed) {
    const std::clock_t before = std::clock();
    Outcome outcome = run(scenario, seed);
    outcome.measured = {std::int64_t{std::clock() - before} * 1'000'000 / CLOCKS_PER_SEC};
    return outcome;
}

/// Returns the scenarios with a swarm. If some of them test this program's own service, returns
/// only those.
std::vector<std::size_t> swarm_subjects(const GatePlan& plan) {
    std::vector<std::size_t> own;
    std::vector<std::size_t> others;
    for (std::size_t i = 0; i < plan.scenarios.size(); ++i)
        if (plan.scenarios[i].swarm)
            (is_own(plan.scenarios[i].service) ? own : others).push_back(i);
    return own.empty() ? others : own;
}

/// Swarms with patterns reach more than the others, so they get most of the seeds.
SeedOrder swarm_order(const GatePlan& plan, std::uint64_t first_seed) {
    SeedOrder order{{}, first_seed, plan.swarm_seeds};
    for (const std::size_t i : swarm_subjects(plan))
        (plan.scenarios[i].swarm->patterns ? order.major : order.minor).push_back(i);
    if (order.major.empty()) std::swap(order.major, order.minor);
    return order;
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

    void offer(std::size_t subject, const Outcome& outcome) {
        if (share_ == 0 || outcome.end == End::Crashed) return;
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
          sampler_(plan.scenarios.size(), plan.twice_ppm) {}

    Result<GateReport> go() {
        report_.base = plan_.base;
        report_.fresh_from = seed_of(plan_.base);
        report_.corpus_seeds = plan_.corpus;
        report_.fresh_seeds = plan_.seeds;
        report_.min_seeds = plan_.min_seeds;
        report_.pr = plan_.pr;
        report_.budget = plan_.budget;
        for (Batch* batch : {&report_.corpus, &report_.fresh, &report_.all})
            if (const auto error = begin_batch(*batch)) return *error;
        std::vector<std::size_t> all(plan_.scenarios.size());
        std::iota(all.begin(), all.end(), 0);
        report_.swarm.total = swarm_order(plan_, 0).size();
        explore_stage({"corpus", {all, 1, plan_.corpus}, plan_.corpus}, report_.corpus);
        const auto swarms = swarm_subjects(plan_);
        report_.swarm_seeds = plan_.swarm_seeds;
        for (const std::size_t i : swarms)
            report_.swarm_scenarios.push_back(plan_.scenarios[i].name);
        if (swarms.empty() || plan_.swarm_seeds == 0)
            explore_stage({"fresh seeds", {all, report_.fresh_from, plan_.seeds}, plan_.min_seeds},
                          report_.fresh);
        else
            explore_swarms_first(all, swarms);
        if (!report_.interrupted) run_twice();
        std::ranges::stable_sort(report_.service_times, std::greater(), &ServiceTime::time);
        report_.elapsed = elapsed();
        return std::move(report_);
    }

private:
    std::chrono::milliseconds elapsed() const {
        return std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - begin_);
    }
    ExplorePlan plan_until(int percent) const {
        ExplorePlan plan;
        plan.jobs = plan_.jobs;
        plan.repeat_crashes = true;
        plan.budget = time_left(plan_, begin_, percent);
        plan.watchdog = plan_.budget.count() == 0
                            ? watchdog
                            : std::clamp(time_left(plan_, begin_), least_watchdog, watchdog);
        return plan;
    }

    std::optional<Error> begin_batch(Batch& batch) const {
        for (const auto& scenario : plan_.scenarios) {
            auto demands = demands_of(scenario, 1);
            if (!demands) return demands.error();
            batch.tallies.emplace_back(scenario.name, std::move(demands).value());
            if (plan_.causes_decide) batch.tallies.back().keep_all_failures();
        }
        batch.repeats = plan_.repeats;
        batch.whole_catalogue = plan_.whole_catalogue;
        return std::nullopt;
    }

    struct Stage {
        std::string name;
        SeedOrder order;
        std::uint64_t needed = 0;  ///< with fewer seeds of a subject, the gate is undecided
        bool extra = false;
        int share = 100;  ///< the stage ends at this percentage of the time for seeds
    };

    /// Runs the swarm seeds as early as a verdict allows, so that a short budget goes to them. Each
    /// scenario still runs its seeds in ascending order.
    void explore_swarms_first(const std::vector<std::size_t>& all,
                              const std::vector<std::size_t>& swarms) {
        const std::uint64_t from = report_.fresh_from;
        const std::uint64_t needed = std::min(plan_.min_seeds, plan_.seeds);
        explore_stage({"fresh seeds", {all, from, needed}, needed}, report_.fresh);
        ends_at_failure_ = plan_.every_failure_blocks;
        explore_stage({"fresh seeds", {swarms, from + needed, plan_.seeds - needed}},
                      report_.fresh);
        SeedOrder rest{{}, from + needed, plan_.seeds - needed};
        std::ranges::set_difference(all, swarms, std::back_inserter(rest.major));
        report_.swarm.out_of_time = report_.all.exploration.out_of_time;
        if (!report_.swarm.out_of_time) {
            const std::uint64_t failed_before = totals(report_.fresh).failed;
            report_.swarm = explore_stage({"swarm seeds", swarm_order(plan_, from + plan_.seeds), 0,
                                           true, rest.size() == 0 ? 100 : swarm_share},
                                          report_.fresh);
            report_.swarm_failed = totals(report_.fresh).failed - failed_before;
        }
        explore_stage({"fresh seeds", rest}, report_.fresh);
    }

    void count_time(std::size_t subject, const Outcome& outcome) {
        if (outcome.measured.empty()) return;  // the worker died
        const std::string& service = plan_.scenarios[subject].service;
        std::vector<ServiceTime>& times = report_.service_times;
        auto own = std::ranges::find(times, service, &ServiceTime::service);
        if (own == times.end()) own = times.insert(own, {service});
        own->time += std::chrono::microseconds(outcome.measured.front());
    }

    bool is_decided() const { return failed_ && ends_at_failure_; }

    bool must_turn_to_failures(const Stage& stage) const {
        if (is_decided()) return true;
        if (plan_.budget.count() == 0) return false;
        return elapsed() >= plan_.budget * seeds_until_after_failure / 100 * stage.share / 100 ||
               (plan_.causes_decide &&
                elapsed() + time_for_causes() >= plan_.budget * seeds_until / 100);
    }

    std::chrono::milliseconds time_for_causes() const {
        const Totals sum = totals(report_.all);
        if (sum.failed < Tally::failures_kept) return {};
        return elapsed() * static_cast<std::int64_t>(runs_for_a_cause * sum.failed) /
               static_cast<std::int64_t>(sum.runs);
    }

    /// Counts the runs of all stages together, so that the count never starts again.
    void tell_progress(const std::string& stage) const {
        if (!on_progress_) return;
        const std::uint64_t planned =
            (plan_.corpus + plan_.seeds) * plan_.scenarios.size() + report_.swarm.total;
        on_progress_(stage, {totals(report_.all).runs, planned, 0, elapsed(), plan_.budget});
    }

    Exploration explore_stage(const Stage& stage, Batch& batch) {
        const SeedOrder& order = stage.order;
        if (order.size() == 0 || report_.interrupted || is_decided()) {
            Exploration skipped;
            skipped.total = order.size();
            return skipped;
        }
        // The "seeds" of this exploration are the places in the order.
        ExplorePlan plan = plan_until(seeds_until * stage.share / 100);
        plan.first_seed = 0;
        plan.seeds = order.size();
        std::uint64_t done = 0;
        if (stage.needed < order.seeds)
            plan.enough = [&] {
                return failed_ && done >= stage.needed * order.major.size() &&
                       must_turn_to_failures(stage);
            };
        Exploration ran = explore(
            plan,
            [&](std::size_t, std::uint64_t place) {
                Outcome outcome =
                    timed_run(plan_.scenarios[order[place].subject], order[place].seed);
                outcome.seed = place;
                return outcome;
            },
            [&](std::size_t, Outcome outcome) {
                const auto [subject, seed] = order[outcome.seed];
                outcome.seed = seed;
                batch.tallies[subject].add(outcome);
                report_.all.tallies[subject].add(outcome);
                sampler_.offer(subject, outcome);
                count_time(subject, outcome);
                failed_ = failed_ || batch.tallies[subject].failed() > 0;
                ++done;
            },
            [&](const ExploreProgress&) { tell_progress(stage.name); });
        ran.done = done;  // without the runs that came too late to count
        report_.interrupted = ran.interrupted;
        for (GivenUp& one : ran.given_up) one = {order[one.seed].subject, order[one.seed].seed};
        ran.out_of_time = ran.out_of_time || (ran.ended_early && !is_decided() &&
                                              ran.given_up.empty() && done < order.size());
        for (Exploration* sum : {&batch.exploration, &report_.all.exploration}) {
            sum->done += ran.done;
            sum->total += ran.total;
            sum->given_up.insert(sum->given_up.end(), ran.given_up.begin(), ran.given_up.end());
            sum->elapsed += ran.elapsed;
            sum->out_of_time = sum->out_of_time || (!stage.extra && ran.out_of_time);
        }
        batch.exploration.interrupted = ran.interrupted;
        return ran;
    }

    /// Runs the sample again with other workers, in a different order, and with heap noise.
    void run_twice() {
        auto sample = sampler_.picked();
        report_.sampled = sample.size();
        if (sample.empty()) return;
        std::reverse(sample.begin(), sample.end());
        ExplorePlan plan = plan_until(100);
        plan.subjects = sample.size();
        plan.seeds = 1;
        explore(
            plan,
            [&](std::size_t subject, std::uint64_t seed) {
                const SampledRun& again = sample[subject];
                const HeapNoise noise(hash_words(again.seed, subject));
                Outcome outcome = timed_run(plan_.scenarios[again.subject], again.seed);
                outcome.seed = seed;
                return outcome;
            },
            [&](std::size_t subject, const Outcome& outcome) {
                const SampledRun& first = sample[subject];
                ++report_.ran_twice;
                count_time(first.subject, outcome);
                if (const auto crash = stray_crash_of(outcome))
                    report_.stray_crashes.push_back({*crash, 1});
                if (outcome.digest != first.digest)
                    report_.differing.push_back(
                        {first.subject, first.seed, first.digest, outcome.digest});
            },
            [&](const ExploreProgress& progress) {
                if (on_progress_) on_progress_("second runs", progress);
            });
    }

    const GatePlan& plan_;
    const Clock::time_point begin_;
    const GateProgress& on_progress_;
    Sampler sampler_;
    GateReport report_;
    bool failed_ = false;
    bool ends_at_failure_ = false;
};

}  // namespace

std::uint64_t usual_swarm_seeds(const GatePlan& plan) {
    if (!plan.whole_catalogue) return most_swarm_seeds;
    SeedOrder round = swarm_order(plan, 0);
    round.seeds = SeedOrder::major_weight;
    const std::uint64_t rounds = catalogue_swarm_runs / std::max<std::uint64_t>(round.size(), 1);
    return std::min(most_swarm_seeds, rounds * round.seeds);
}

std::chrono::milliseconds time_left(const GatePlan& plan, Clock::time_point begin, int percent) {
    if (plan.budget.count() == 0) return plan.budget;
    const auto elapsed =
        std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - begin);
    return std::max(plan.budget * percent / 100 - elapsed, std::chrono::milliseconds(1));
}

Result<GateReport> run_corpus_and_fresh(const GatePlan& plan, Clock::time_point begin,
                                        const GateProgress& on_progress) {
    return GateRunner(plan, begin, on_progress).go();
}

}  // namespace lockstep::harness
