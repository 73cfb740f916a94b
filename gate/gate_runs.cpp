#include "gate/gate_runs.hpp"

#include "core/base/hash.hpp"
#include "harness/determinism.hpp"
#include "harness/isolated.hpp"
#include "harness/services.hpp"
#include "harness/stop_signals.hpp"

#include "gate/seed_order.hpp"
#include "repro/examine.hpp"

#include <algorithm>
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

/// `lockstepd` is the same core as `raft`, behind its HTTP interface.
bool is_own(const std::string& service) {
    return service == default_service() || (service == "lockstepd" && default_service() == "raft");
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
        if (!report_.all.exploration.out_of_time)
            report_.swarm = explore_stage({"swarm seeds", swarm_order(plan_, from + plan_.seeds), 0,
                                           true, rest.size() == 0 ? 100 : swarm_share},
                                          report_.fresh);
        explore_stage({"fresh seeds", rest}, report_.fresh);
    }

    bool is_decided() const { return failed_ && ends_at_failure_; }

    bool must_turn_to_failures(const Stage& stage) const {
        if (is_decided()) return true;
        // Further failures would not be examined, and could hide behind a known one.
        const auto is_full = [&](std::size_t subject) {
            return report_.fresh.tallies[subject].failed() >= Tally::failures_kept;
        };
        if (stage.extra && (std::ranges::any_of(stage.order.major, is_full) ||
                            std::ranges::any_of(stage.order.minor, is_full)))
            return true;
        return plan_.budget.count() > 0 &&
               elapsed() >= plan_.budget * seeds_until_after_failure / 100 * stage.share / 100;
    }

    Exploration explore_stage(const Stage& stage, Batch& batch) {
        const SeedOrder& order = stage.order;
        if (order.size() == 0 || report_.interrupted || is_decided()) return {};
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
                Outcome outcome = run(plan_.scenarios[order[place].subject], order[place].seed);
                outcome.seed = place;
                return outcome;
            },
            [&](std::size_t, Outcome outcome) {
                const auto [subject, seed] = order[outcome.seed];
                outcome.seed = seed;
                batch.tallies[subject].add(outcome);
                report_.all.tallies[subject].add(outcome);
                sampler_.offer(subject, outcome);
                failed_ = failed_ || batch.tallies[subject].failed() > 0;
                ++done;
            },
            [&](const ExploreProgress& progress) {
                if (on_progress_) on_progress_(stage.name, progress);
            });
        report_.interrupted = ran.interrupted;
        for (GivenUp& one : ran.given_up) one = {order[one.seed].subject, order[one.seed].seed};
        const bool lacked_time = ran.out_of_time || (ran.ended_early && !is_decided());
        for (Exploration* sum : {&batch.exploration, &report_.all.exploration}) {
            sum->done += ran.done;
            sum->total += ran.total;
            sum->given_up.insert(sum->given_up.end(), ran.given_up.begin(), ran.given_up.end());
            sum->elapsed += ran.elapsed;
            sum->out_of_time = sum->out_of_time || (!stage.extra && lacked_time);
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
                Outcome outcome = run(plan_.scenarios[again.subject], again.seed);
                outcome.seed = seed;
                return outcome;
            },
            [&](std::size_t subject, const Outcome& outcome) {
                const SampledRun& first = sample[subject];
                ++report_.ran_twice;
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

/// Groups the failing runs of one stage by their reasons.
class Reasons {
public:
    Reasons(const GatePlan& plan, const std::vector<KnownFailure>& known, GateReport& report)
        : plan_(plan), known_(known), report_(report), begin_(Clock::now() - report.elapsed) {}

    void sort(GateStage stage, const Batch& batch) {
        std::vector<FailedRun> runs;
        for (std::size_t subject = 0; subject < batch.tallies.size(); ++subject)
            for (const Failure& failure : batch.tallies[subject].failures())
                runs.push_back({&plan_.scenarios[subject], &failure});
        // Leave time for the baseline and the repros, unless the verdict may depend on causes.
        auto budget = time_left(plan_, begin_);
        if (std::ranges::none_of(known_, [](const KnownFailure& known) {
                return known.fingerprint.cause.has_value();
            }))
            budget -= budget / 2;
        const auto found = examine(runs, plan_.jobs, {}, budget);
        std::size_t next = 0;
        for (std::size_t subject = 0; subject < batch.tallies.size(); ++subject) {
            const Tally& tally = batch.tallies[subject];
            const std::size_t first = report_.failures.size();
            for (const Failure& failure : tally.failures()) {
                auto reasons = found[next++];
                if (reasons.empty() && StopSignals::caught()) {
                    // Nobody knows why this run failed. It may be a known failure.
                    ++report_.not_looked_at;
                    report_.interrupted = true;
                    continue;
                }
                if (std::erase_if(reasons, [&](const auto& why) { return needs_cause(why); }) > 0) {
                    ++report_.without_cause;
                    if (reasons.empty()) continue;
                }
                GateFailure one = described(subject, failure, reasons);
                one.stage = stage;
                one.of_runs = tally.runs();
                add(std::move(one), first);
            }
            const std::uint64_t beyond = tally.failed() - tally.failures().size();
            report_.not_looked_at += beyond;
            if (beyond > 0 && first < report_.failures.size())
                report_.failures[first].runs += beyond;
        }
    }

private:
    /// True if only the missing cause could tell whether the failure is known.
    bool needs_cause(const Fingerprint& why) const {
        return !why.cause && find_known(known_, why) == nullptr &&
               std::ranges::any_of(known_, [&](const KnownFailure& known) {
                   return covers(why, known.fingerprint);
               });
    }

    GateFailure described(std::size_t subject, const Failure& failure,
                          const std::vector<Fingerprint>& found) const {
        GateFailure one;
        one.subject = subject;
        one.seed = failure.seed;
        one.again = repeat_command(plan_.repeats[subject], failure.seed);
        if (const auto reason = reason_of(found, known_)) {
            one.why = reason->why;
            one.also = reason->also;
        } else if (!failure.violated.empty()) {
            // It did not happen again. The second runs (`run_twice`) report such differences.
            one.why = {failure.violated.front().id, "not-again"};
        }
        if (!one.why.property) one.evidence = failure.end_detail;
        for (const auto& report : failure.violated)
            if (report.id == one.why.property && report.first) {
                one.at_ns = report.first->at.ns;
                one.evidence = report.first->evidence;
            }
        return one;
    }

    void add(GateFailure one, std::size_t first) {
        const auto same =
            std::find_if(report_.failures.begin() + static_cast<std::ptrdiff_t>(first),
                         report_.failures.end(), [&](const GateFailure& other) {
                             // For a pull request, the baseline is asked about all properties that
                             // a run violates.
                             return other.why == one.why && (!plan_.pr || other.also == one.also);
                         });
        // These fingerprints say too little, so the baseline must be asked about each seed.
        const bool vague =
            one.why.property ? !one.why.cause : is_fatal(one.evidence) || one.why.kind == "stuck";
        if (same == report_.failures.end() ||
            (plan_.pr && one.stage == GateStage::Fresh && vague)) {
            report_.failures.push_back(std::move(one));
            return;
        }
        ++same->runs;
        std::vector<properties::PropertyId> also;
        std::set_union(same->also.begin(), same->also.end(), one.also.begin(), one.also.end(),
                       std::back_inserter(also));
        same->also = std::move(also);
    }

    const GatePlan& plan_;
    const std::vector<KnownFailure>& known_;
    GateReport& report_;
    const Clock::time_point begin_;
};

}  // namespace

std::chrono::milliseconds time_left(const GatePlan& plan, Clock::time_point begin, int percent) {
    if (plan.budget.count() == 0) return plan.budget;
    const auto elapsed =
        std::chrono::duration_cast<std::chrono::milliseconds>(Clock::now() - begin);
    return std::max(plan.budget * percent / 100 - elapsed, std::chrono::milliseconds(1));
}

std::optional<Reason> reason_of(const std::vector<Fingerprint>& found,
                                const std::vector<KnownFailure>& known) {
    if (found.empty()) return std::nullopt;
    const auto is_new = [&](const Fingerprint& why) { return find_known(known, why) == nullptr; };
    const auto first = std::find_if(found.begin(), found.end(), is_new);
    if (first == found.end()) return Reason{found.front(), {}};
    Reason reason{*first, {}};
    for (const Fingerprint& why : found)
        if (why != *first && is_new(why) && why.property) reason.also.push_back(*why.property);
    std::sort(reason.also.begin(), reason.also.end());
    return reason;
}

Result<GateReport> run_corpus_and_fresh(const GatePlan& plan, Clock::time_point begin,
                                        const GateProgress& on_progress) {
    return GateRunner(plan, begin, on_progress).go();
}

void find_reasons(const GatePlan& plan, const std::vector<KnownFailure>& known,
                  GateReport& report) {
    Reasons reasons(plan, known, report);
    reasons.sort(GateStage::Corpus, report.corpus);
    reasons.sort(GateStage::Fresh, report.fresh);
}

}  // namespace lockstep::harness
