#include "tools/repro/shrink/shrink.hpp"

#include "harness/explore/crash_log.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/services.hpp"
#include "properties/facts/property_traits.hpp"
#include "sim/fault_parts.hpp"
#include "sim/fault_traits.hpp"
#include "tools/adversary/settings.hpp"
#include "tools/repro/cause_finder.hpp"
#include "tools/repro/explain/lost_grant.hpp"
#include "tools/repro/narrator.hpp"
#include "tools/repro/same_cause.hpp"
#include "tools/repro/shrink/changes.hpp"
#include "tools/repro/shrink/end_promises.hpp"
#include "tools/repro/shrink/search.hpp"
#include "tools/repro/shrink/small_worlds.hpp"

#include <algorithm>
#include <array>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::repro {
namespace {

using Clock = std::chrono::steady_clock;

/// How much later a candidate may fail than the scenario that it was made from.
constexpr Duration patience = seconds(2);
/// How many other seeds to try with a candidate.
constexpr std::uint64_t other_seeds = 60;
/// With how many seeds a failure must be gone before a setting counts as needed. One is too few,
/// because most settings shift the timing.
constexpr std::uint64_t seeds_for_need = 10;
/// A candidate may take `most_longer` times the steps of the first run, plus `free_steps`. A
/// candidate that takes more is refused.
constexpr std::uint64_t most_longer = 4;
constexpr std::uint64_t free_steps = 1'000'000;

/// A candidate hangs if it needs `most_slower` times the wall time of the first run, plus
/// `free_time`.
constexpr int most_slower = 100;
constexpr std::chrono::seconds free_time{5};

constexpr std::array<Stage, 8> stages{
    without_faults,      without_operations,      without_members,       with_shorter_horizon,
    with_simpler_faults, with_simpler_operations, with_plainer_settings, with_simpler_numbers};
/// Stages that are also tried with other seeds. Smaller numbers are not: they would fit only the
/// new seed.
constexpr std::array<Stage, 3> stages_for_other_seeds{without_faults, without_operations,
                                                      without_members};

Duration since_start(sim::SimTime at) {
    return at - sim::SimTime{};
}

/// Returns the first multiple of `unit` that is greater than `d`.
Duration rounded_up(Duration d, Duration unit) {
    return unit * (d.ns / unit.ns + 1);
}

/// A run that ends its process cannot report its time. Returns the last millisecond that it
/// survives.
Duration time_survived(const Scenario& scenario, std::uint64_t seed,
                       const std::function<bool()>& stop) {
    harness::RunOptions options;
    options.stop = stop;
    const auto survives = [&](std::int64_t ms) {
        options.until = sim::SimTime{} + milliseconds(ms);
        return harness::run_isolated(scenario, seed, options).end == harness::End::Cut;
    };
    std::int64_t alive = 0;
    std::int64_t dead = 1'000;
    for (; survives(dead); dead *= 2) alive = dead;
    while (dead - alive > 1) {
        const std::int64_t middle = alive + (dead - alive) / 2;
        (survives(middle) ? alive : dead) = middle;
    }
    return milliseconds(alive);
}

bool has_crash_at(const Scenario& scenario, sim::SimTime at) {
    return std::ranges::any_of(scenario.faults, [&](const sim::Fault& fault) {
        return sim::effect_of(fault.kind) == sim::FaultEffect::Crash &&
               fault.start <= since_start(at) && since_start(at) - fault.start <= fault.duration;
    });
}

std::optional<sim::SimTime> two_holders_at(const harness::Outcome& outcome) {
    for (const properties::Report& report : outcome.reports)
        if (report.id == properties::PropertyId::Belief1 &&
            report.verdict == properties::Verdict::Violated && report.first)
            return report.first->at;
    return std::nullopt;
}

/// True if a violation of this property can lead to two clients holding the same lock. Shrinking
/// then preserves the two holders, so that the repro still shows the harm. Returns false for lost
/// updates, which show their harm anyway.
bool can_lead_to_two_holders(properties::PropertyId id) {
    const properties::Traits& traits = properties::traits_of(id);
    return traits.concern == properties::Concern::Timing ||
           (traits.concern == properties::Concern::Safety &&
            traits.topic != properties::Topic::Resource);
}

struct FailureTimes {
    sim::SimTime failed;
    sim::SimTime lost;  ///< see Shrinker::time_of_loss()
};
auto members_of(FailureTimes& times) {
    return std::tie(times.failed.ns, times.lost.ns);
}

/// Runs all candidates in child processes: the tested code has a bug, and may crash or hang in any
/// of them.
class Shrinker : protected Search {
public:
    Shrinker(const Fingerprint& why, const ShrinkOptions& options)
        : why_(why), options_(options), begun_(Clock::now()) {}

    Shrunk shrink(const Scenario& scenario, std::uint64_t seed);

protected:
    /// Makes `current_` as small as possible. `first` is its run, and `result` has its violations.
    virtual void reduce(const harness::Outcome& first, Shrunk& result) = 0;
    virtual ScenarioSize size() const {
        return {sim::count_whole_faults(current_.faults), current_.cluster.servers,
                current_.cluster.clients, current_.cluster.locks, since_start(failed_)};
    }

    bool over() const override {
        return (options_.budget.count() > 0 && elapsed() >= options_.budget) ||
               tried_ >= options_.most_tries || (options_.stop && options_.stop());
    }
    std::chrono::milliseconds elapsed() const { return harness::time_since(begun_); }
    harness::RunOptions limits(bool to_its_end) const;
    harness::Outcome run(bool to_its_end);
    std::optional<sim::SimTime> failure_time(const harness::Outcome& outcome) const;
    std::optional<FailureTimes> judge(const Trial& trial, bool to_its_end) const;
    std::optional<std::size_t> take_first(const std::vector<Trial>& trials) override {
        return take_first(trials, false);
    }
    std::optional<std::size_t> take_first(const std::vector<Trial>& trials, bool to_its_end);
    void tell();
    std::optional<sim::SimTime> time_of_loss(const Trial& trial, sim::SimTime failed) const;
    void forget_other_expectations();
    std::vector<std::string> needed_settings(Shrunk shrunk, std::uint64_t first_seed) const;

    const Fingerprint why_;
    const ShrinkOptions& options_;
    const Clock::time_point begun_;
    sim::SimTime failed_;           ///< when `current_` failed with `seed_`
    bool seen_on_the_way_ = false;  ///< the failure shows before the run has ended
    bool fatal_ = false;            ///< the failure ends the process
    /// The failure is a violation, after which the first run crashed or got stuck. So may
    /// candidates.
    bool before_bad_end_ = false;
    bool keeps_two_holders_ = false;
    std::string suspect_;  ///< of the first run; unless it is empty, each candidate must have it
    /// The first run has that suspect without its messages, too. Logging them triples a run's time.
    bool suspect_shows_in_events_ = false;
    LostInFailover must_lose_ = LostInFailover::NoGrant;  ///< see keep_lost_grant()
    sim::SimTime lost_at_{};                              ///< when `current_` lost that grant
    std::optional<Scenario> small_world_;                 ///< that stands in for a crowded original
    std::chrono::milliseconds hangs_after_{0};
    std::uint64_t step_limit_ = 0;
    std::uint64_t tried_ = 0;
    std::uint64_t taken_ = 0;
};

/// For the simulator.
class FaultShrinker final : public Shrinker {
public:
    using Shrinker::Shrinker;

private:
    void reduce(const harness::Outcome& first, Shrunk& result) override;
    void try_small_worlds(const harness::Outcome& first);
    void keep_lost_grant();
    void drop_all_faults();
    void cut_to_failure();
    bool one_removal_still_fails();
};

/// For the adversary.
class MoveShrinker final : public Shrinker {
public:
    using Shrinker::Shrinker;

private:
    void reduce(const harness::Outcome& /*first*/, Shrunk& result) override {
        result.engine_settings = {scenario::moves_setting,      adversary::layer.name,
                                  adversary::length.name,       adversary::coups.name,
                                  adversary::lost_changes.name, adversary::what_ifs.name};
        shrink_moves();
    }
    ScenarioSize size() const override {
        ScenarioSize all = Shrinker::size();
        all.moves = adversary::moves_of(harness::resolve(current_, 1)).size();
        return all;
    }
};

/// Returns the time of the failure, or std::nullopt if the run does not fail.
///
/// If `keeps_two_holders_` is set, the run must also have two clients that hold the same lock. The
/// result is then the later of the two times: the failure, or the second holder's arrival.
std::optional<sim::SimTime> Shrinker::failure_time(const harness::Outcome& outcome) const {
    const auto failed =
        (before_bad_end_ ? violated_at : failed_at)(outcome, why_, options_.with_excused);
    if (!failed || !keeps_two_holders_) return failed;
    const auto overlap = two_holders_at(outcome);
    return overlap ? std::max(failed, overlap) : std::nullopt;
}

harness::RunOptions Shrinker::limits(bool to_its_end) const {
    harness::RunOptions run_options;
    run_options.step_limit = step_limit_;
    if (!to_its_end && seen_on_the_way_) run_options.until = failed_ + patience;
    return run_options;
}

/// Runs the current scenario, even if the budget is used up.
harness::Outcome Shrinker::run(bool to_its_end) {
    ++tried_;
    harness::RunOptions run_options = limits(to_its_end);
    run_options.stop = options_.stop;
    return (why_.property ? harness::run_with_last_results : harness::run_isolated)(current_, seed_,
                                                                                    run_options);
}

/// Runs in the child. Returns std::nullopt unless the trial fails for the same reason.
std::optional<FailureTimes> Shrinker::judge(const Trial& trial, bool to_its_end) const {
    const auto fails = [&](bool whole) {
        const auto run_trial = before_bad_end_ ? harness::run_with_last_results : harness::run;
        return failure_time(run_trial(*trial.scenario, trial.seed, limits(whole)));
    };
    const auto failed = fails(to_its_end);
    const auto lost =
        failed && must_lose_ != LostInFailover::NoGrant ? time_of_loss(trial, *failed) : failed;
    if (!failed || !lost) return std::nullopt;
    const FailureTimes times{*failed, *lost};
    // Both run the trial to its end, where a crash could hide the failure.
    if (why_.cause) {
        CauseFinder finder(*trial.scenario, trial.seed, limits(true));
        if (finder.cause_of(why_) != why_.cause) return std::nullopt;
        if (suspect_shows_in_events_)
            return finder.suspect(why_) == suspect_ ? std::optional(times) : std::nullopt;
    } else if (!to_its_end && why_.property && !fails(true)) {
        return std::nullopt;
    }
    if (suspect_.empty() ||
        suspect_of(*trial.scenario, trial.seed, why_, *failed, limits(true)) == suspect_)
        return times;
    return std::nullopt;
}

/// Continues from the first trial that fails for the same reason, and returns its position.
std::optional<std::size_t> Shrinker::take_first(const std::vector<Trial>& trials, bool to_its_end) {
    harness::Isolated<std::optional<FailureTimes>> child(
        [&](std::size_t i) { return judge(trials[i], to_its_end); });
    for (std::size_t i = 0; i < trials.size() && !over(); ++i) {
        if (!leaves_time_for(why_.kind, current_, *trials[i].scenario)) continue;
        ++tried_;
        const auto hangs_at = elapsed() + hangs_after_;
        const auto answer = child.run(i, [&] { return over() || elapsed() > hangs_at; });
        const std::optional<FailureTimes> times = answer.value.value_or(std::nullopt);
        const bool fails = fatal_ ? failed_at(answer.run, why_).has_value() : times.has_value();
        if (fails) {
            ++taken_;
            current_ = *trials[i].scenario;
            seed_ = trials[i].seed;
            if (!fatal_ && times) failed_ = times->failed;
            if (!fatal_ && times) lost_at_ = times->lost;
        }
        tell();
        if (fails) return i;
    }
    return std::nullopt;
}

void Shrinker::tell() {
    if (options_.on_progress) options_.on_progress({tried_, taken_, size(), elapsed()});
}

/// Runs in the child. Returns when the trial loses as much as it must, or std::nullopt.
std::optional<sim::SimTime> Shrinker::time_of_loss(const Trial& trial, sim::SimTime failed) const {
    const Scenario& scenario = *trial.scenario;
    harness::RunOptions logged = limits(true);
    logged.keep_log = true;
    logged.until = failed + Duration{1};
    const harness::Outcome outcome = harness::run(scenario, trial.seed, logged);
    const properties::Violation* violation = violation_of(outcome, why_);
    if (violation == nullptr ||
        lost_in_failover(outcome, harness::resolve(scenario, trial.seed), *violation) < must_lose_)
        return std::nullopt;
    sim::SimTime lost = failed;
    for (const properties::Report& report : outcome.reports)
        if (report.id == properties::PropertyId::Raft4 && report.first) lost = report.first->at;
    // A leader that is back after a millisecond, and votes, makes the failover hard to follow.
    if (scenario.faults.size() == current_.faults.size() && has_crash_at(current_, lost_at_) &&
        !has_crash_at(scenario, lost))
        return std::nullopt;
    return lost;
}

/// The smallest run that loses a log entry loses a dull one, such as the opening of a session. So
/// if these faults can lose a grant, all candidates must do that, and the story shows the harm.
void FaultShrinker::keep_lost_grant() {
    const Scenario scenario = current_;
    std::vector<Trial> trials{{&scenario, seed_}};
    for (std::uint64_t seed = 1; seed <= other_seeds / 2; ++seed)
        trials.push_back({&scenario, seed});
    must_lose_ = LostInFailover::HeldGrant;
    if (take_first(trials)) return;
    must_lose_ = LostInFailover::EndedGrant;
    if (!take_first({trials.front()})) must_lose_ = LostInFailover::NoGrant;
}

/// The times of such a world differ from the first run's, so it gets other seeds, too.
void FaultShrinker::try_small_worlds(const harness::Outcome& first) {
    harness::Outcome logged;
    Explanation told;
    if (!harness::is_fatal(first.end_detail)) {
        const scenario::Resolved settings = harness::resolve(current_, seed_);
        harness::RunOptions options = limits(true);
        options.keep_log = true;
        options.until = failed_ + milliseconds(1);
        logged = harness::run(current_, seed_, options);
        const properties::Violation* violation = violation_of(first, why_);
        told = violation != nullptr ? explain(logged, settings, *violation)
                                    : last_steps(logged, settings);
    }
    const std::vector<Scenario> worlds = small_worlds(current_, logged, told);
    std::vector<Trial> trials;
    for (const Scenario& world : worlds)
        for (std::uint64_t seed = 1; seed <= other_seeds / 4; ++seed)
            trials.push_back({&world, seed});
    if (take_first(trials, true)) small_world_ = current_;
}

/// Without faults, the failure may come much later than `patience` allows.
void FaultShrinker::drop_all_faults() {
    Scenario calm = current_;
    calm.faults.clear();
    if (calm != current_ && may_follow(current_, calm)) take_first({{&calm, seed_}}, true);
}

/// Removes what comes after the failure. Also removes the quiet period, if the property is judged
/// without one.
void FaultShrinker::cut_to_failure() {
    seen_on_the_way_ = true;  // assumed; the next run checks it
    const Duration at = since_start(failed_);
    seen_on_the_way_ = failure_time(run(false)).has_value();
    Scenario unlimited = current_;
    unlimited.run.budget = scenario::Budget::Unlimited;
    unlimited.run.quiet.reset();
    Scenario recoverable = current_;
    recoverable.run.quiet.reset();
    std::vector<Scenario> cuts;
    for (const Scenario& scenario : {unlimited, recoverable})
        for (const Duration unit : {seconds(1), milliseconds(1)})
            cuts.push_back(with_horizon(scenario, rounded_up(at, unit)));
    // A failure that comes after all faults may need those that end last. So also try to keep them.
    for (const Scenario& scenario : {unlimited, recoverable}) cuts.push_back(scenario);
    std::vector<Trial> trials;
    for (const Scenario& cut : cuts)
        if (cut != current_ && may_follow(current_, cut)) trials.push_back({&cut, seed_});
    take_first(trials);
}

/// Tries once more to remove each single fault, member and session. Runs each of these scenarios to
/// its end, however late it fails. If one still fails, continues from it and returns true.
bool FaultShrinker::one_removal_still_fails() {
    const auto list = simpler(current_);
    std::vector<Trial> trials;
    for (const Candidate& candidate : list)
        if (candidate.removal) trials.push_back({&candidate.scenario, seed_});
    return take_first(trials, true).has_value();
}

/// Removes violations from [[expect]] that no longer happen. Otherwise a replay would demand them.
void Shrinker::forget_other_expectations() {
    const harness::Outcome outcome = run(true);
    Scenario fewer = current_;
    std::erase_if(fewer.expect, [&](const scenario::Expectation& expected) {
        return std::ranges::none_of(outcome.reports, [&](const auto& r) {
            return properties::code_of(r.id) == expected.violated &&
                   r.verdict == properties::Verdict::Violated;
        });
    });
    if (fewer != current_) take_first({{&fewer, seed_}}, true);
}

/// Also tries the original run: a pause that was shrunk to fit one lease is too short for another,
/// which says nothing about that lease. May take a fifth of the budget on top, because the search
/// has often used all of it.
std::vector<std::string> Shrinker::needed_settings(Shrunk shrunk, std::uint64_t first_seed) const {
    if (small_world_) shrunk.original = *small_world_;
    const std::vector<UnusualSetting> settings = unusual_settings(shrunk);
    constexpr std::size_t runs = 2 * seeds_for_need;
    harness::IsolatedJobs child([&](std::size_t job) {
        const UnusualSetting& setting = settings[job / runs];
        const std::uint64_t offset = job % seeds_for_need;
        if (job % runs >= seeds_for_need)
            return harness::run(setting.original_with_default, first_seed + offset, limits(true));
        return harness::run(setting.shrunk_with_default, seed_ + offset, limits(true));
    });
    const auto is_gone = [&](std::size_t job) {
        auto limit = elapsed() + hangs_after_;
        if (options_.budget.count() > 0) limit = std::min(limit, options_.budget * 6 / 5);
        const auto stop = [&] { return elapsed() >= limit || (options_.stop && options_.stop()); };
        if (stop()) return false;
        const harness::Outcome outcome = child.run(job, stop);
        return outcome.end == harness::End::Finished && !failure_time(outcome);
    };
    std::vector<std::string> needed;
    for (std::size_t i = 0; i < settings.size(); ++i) {
        std::size_t gone = 0;
        while (gone < runs && is_gone(i * runs + gone)) ++gone;
        if (gone == runs) needed.push_back(settings[i].text);
    }
    return needed;
}

void FaultShrinker::reduce(const harness::Outcome& first, Shrunk& result) {
    const bool loses_entries = std::ranges::contains(
        result.original_violations, properties::PropertyId::Raft4, &properties::Violation::id);
    if (is_crowded(current_)) try_small_worlds(first);
    if (why_.property && loses_entries) keep_lost_grant();
    const harness::Outcome start = small_world_ ? run(true) : first;
    keeps_two_holders_ = why_.property && can_lead_to_two_holders(*why_.property) &&
                         must_lose_ == LostInFailover::NoGrant && two_holders_at(start).has_value();
    if (keeps_two_holders_) failed_ = failure_time(start).value_or(failed_);
    if (why_.cause == Cause()) drop_all_faults();
    cut_to_failure();
    do {
        descend(stages);
    } while (!over() &&
             (try_other_seeds(stages_for_other_seeds, other_seeds) || one_removal_still_fails()));
}

Shrunk Shrinker::shrink(const Scenario& scenario, std::uint64_t seed) {
    Shrunk result;
    result.fingerprint = why_;
    const auto resolved = harness::resolve(scenario, seed);
    current_ = scenario::pinned(scenario, resolved);
    current_.repro.reset();
    // A condition may name a value that shrinking changes. So keep the expectations that apply now,
    // without their conditions. Those with `held` go, because a shrunk run exercises little.
    current_.expect.clear();
    for (const std::string& code : resolved.expected_violations)
        current_.expect.push_back({code, {}, {}});
    seed_ = seed;
    harness::Outcome outcome = run(true);
    result.original = current_;
    for (const properties::Report& report : outcome.reports)
        if (report.verdict == properties::Verdict::Violated && report.first)
            result.original_violations.push_back(*report.first);
    hangs_after_ = elapsed() * most_slower + free_time;
    before_bad_end_ = why_.property &&
                      (outcome.end == harness::End::Crashed || outcome.end == harness::End::Stuck);
    fatal_ = !why_.property && harness::is_fatal(outcome.end_detail);
    if (fatal_) outcome.simulated = time_survived(current_, seed_, options_.stop);
    const auto failed = failure_time(outcome);
    failed_ = failed.value_or(sim::SimTime{} + outcome.simulated);
    result.before = size();
    result.failed_again = failed.has_value() || outcome.end == harness::End::OutOfTime;
    if (failed) {
        if (why_.property) step_limit_ = outcome.steps * most_longer + free_steps;
        // A run that ends its process must not be repeated in this one.
        if (!harness::is_fatal(outcome.end_detail) && !over())
            suspect_ = suspect_of(current_, seed_, why_, *failed,
                                  harness::with_messages(limits(true), outcome, *failed));
        suspect_shows_in_events_ =
            why_.cause && !suspect_.empty() &&
            CauseFinder(current_, seed_, limits(true)).suspect(why_) == suspect_;
        reduce(outcome, result);
        result.minimal = !over();
        forget_other_expectations();
        outcome = why_.property && !before_bad_end_ ? harness::run(current_, seed_)
                                                    : harness::run_isolated(current_, seed_);
        if (fatal_) failed_ = sim::SimTime{} + time_survived(current_, seed_, options_.stop);
    }
    result.scenario = current_;
    result.seed = seed_;
    result.outcome = std::move(outcome);
    result.after = size();
    // From here on, a run counts as failing even if no lock has two holders.
    keeps_two_holders_ = false;
    if (failed) result.needed_settings = needed_settings(result, seed);
    result.tried = tried_;
    result.elapsed = elapsed();
    return result;
}

}  // namespace

Shrunk shrink(const scenario::Scenario& scenario, std::uint64_t seed, const Fingerprint& why,
              const ShrinkOptions& options) {
    return harness::engine_of(scenario.service).has_fault_plan
               ? FaultShrinker(why, options).shrink(scenario, seed)
               : MoveShrinker(why, options).shrink(scenario, seed);
}

std::string shrinking_remark(const Shrunk& shrunk) {
    const ScenarioSize& before = shrunk.before;
    const ScenarioSize& after = shrunk.after;
    if (!shrunk.failed_again)
        return "nothing was removed: the run did not fail again with its faults written out";
    const bool same_faults = before.faults == after.faults && before.moves == after.moves;
    const bool nothing = same_faults && before.servers == after.servers &&
                         before.clients == after.clients && before.locks == after.locks;
    if (shrunk.minimal) {
        if (nothing) return "the failure needs each fault and process";
        return same_faults && after.faults > 1 ? "no fault was removed: the failure needs each one"
                                               : "";
    }
    const char* removed = nothing                           ? " before anything was removed"
                          : same_faults && after.faults > 0 ? " before any fault was removed"
                                                            : "";
    return std::string("not minimal: the time limit was reached") + removed;
}

}  // namespace lockstep::repro
