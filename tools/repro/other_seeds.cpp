#include "harness/explore/crash_log.hpp"
#include "harness/explore/isolated.hpp"
#include "tools/repro/nearby_timing.hpp"
#include "tools/repro/repro.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>

namespace lockstep::repro {
namespace {

// The search is limited by steps and not by time, so that its result is the same on all machines.
// Seeds and timings have these limits each.
constexpr std::uint64_t fewest_tries = 100;
constexpr std::uint64_t most_tries = 1'000;
constexpr std::uint64_t steps_for_tries = 3'000'000;

/// If the repro's own seed misses a fault, this many others must hold before the failure is gone.
constexpr std::uint64_t fewest_that_hold = 30;

/// True if a result says more than the best one so far. `held` seeds have held, with all faults.
bool says_more(Replay::Result result, Replay::Result best, std::uint64_t held) {
    using enum Replay::Result;
    if (result == Held) return best == NoLongerExercises && held >= fewest_that_hold;
    if (result == InDoubt) return best == Held || best == NoLongerExercises;
    return result != NoLongerExercises && result != best;
}

bool needs_other_seeds(const Repro& repro, const Replay& own) {
    // A harmless change of timing can hide the failure from this seed. An edit means this very run.
    const bool code_has_changed = !own.same_digest && !own.edited && !own.untrustworthy;
    // The replay matches the stored run exactly, so there is no reason to try other seeds.
    if (own.same_digest && !own.edited) return false;
    if (!(of_another_release(repro) || code_has_changed) ||
        own.outcome.end == harness::End::OutOfTime)
        return false;
    if (own.result == Replay::Result::FailsAgain) return false;
    // Finding the intended failure with another seed would hide a failure that is not intended.
    const auto unintended = [&](const Fingerprint& why) {
        return why.property != repro.fingerprint.property;
    };
    return !is_intended(repro) || std::ranges::none_of(own.found, unintended);
}

Replay fatal_replay(const Repro& repro, const harness::Outcome& outcome,
                    const harness::RunOptions& options) {
    Replay result;
    result.outcome = outcome;
    harness::add_last_results(
        result.outcome, [&] { return harness::run(repro.scenario, outcome.seed); }, options.stop);
    result.found = failures_in_replay(repro, result.outcome);
    const auto again = [&](const Fingerprint& found) { return covers(repro.fingerprint, found); };
    result.result = std::ranges::any_of(result.found, again) ? Replay::Result::FailsAgain
                                                             : Replay::Result::FailsOtherwise;
    return result;
}

/// Tries the replay in a child process first, and repeats it here only if the child survives.
Replay replay_and_survive(const Repro& repro, const harness::RunOptions& options) {
    Repro any_build = repro;
    any_build.build.clear();  // comparing builds would read the whole program
    harness::IsolatedJobs child([&](std::size_t) { return replay(any_build, options).outcome; });
    Replay result;
    result.outcome = child.run(0, options.stop);
    result.outcome.seed = repro.seed;
    if (result.outcome.end == harness::End::OutOfTime) return result;
    return harness::is_fatal(result.outcome.end_detail)
               ? fatal_replay(repro, result.outcome, options)
               : replay(repro, options);
}

/// Counts the tries of one kind.
struct Tries {
    std::uint64_t runs = 0;
    std::uint64_t steps = 0;

    bool are_used_up() const {
        return runs >= (steps < steps_for_tries ? most_tries : fewest_tries);
    }
};

/// Replays the neighbours of a repro in a child process, because any of them may end its process.
/// Neighbour 2n is the repro with seed n. Neighbour 2n + 1 has timing n.
class Neighbours {
public:
    Neighbours(Repro repro, const harness::RunOptions& options)
        : repro_(std::move(repro)),
          options_(options),
          child_([this](std::size_t number) { return check(number); }) {
        repro_.build.clear();  // comparing builds would read the whole program for each seed
    }
    Neighbours(const Neighbours&) = delete;
    Neighbours& operator=(const Neighbours&) = delete;

    static bool is_retimed(std::size_t number) { return number % 2 == 1; }

    /// Returns std::nullopt if this number would give the repro itself.
    std::optional<Repro> at(std::size_t number) const {
        const std::uint64_t n = number / 2;
        Repro other = repro_;
        if (!is_retimed(number)) {
            other.seed = n;
            return n == repro_.seed ? std::nullopt : std::optional(std::move(other));
        }
        auto retimed = nearby_timing(repro_.scenario, n);
        if (!retimed) return std::nullopt;
        other.scenario = *std::move(retimed);
        // The own seed keeps most of what the clients did. But it may also be what hides the bug.
        if (n % 2 == 0) other.seed = most_tries + n;
        return other;
    }

    /// Returns only the result and a summary of the outcome. `other` is at(number).
    Replay briefly(std::size_t number, const Repro& other) {
        Replay brief;
        auto [result, outcome] = child_.run(number, options_.stop);
        brief.outcome = std::move(outcome);
        brief.outcome.seed = other.seed;
        if (harness::is_fatal(brief.outcome.end_detail))
            return fatal_replay(other, brief.outcome, options_);
        if (brief.outcome.end == harness::End::OutOfTime) return brief;
        if (!result) return in_full(other, brief);  // judge() threw
        brief.result = *result;
        return brief;
    }

    Replay in_full(const Repro& other, const Replay& brief) const {
        return harness::is_fatal(brief.outcome.end_detail) ? brief : replay(other, options_);
    }

private:
    harness::JobResult<Replay::Result> check(std::size_t number) const {
        Replay tried = replay(at(number).value_or(repro_));
        return {tried.result, std::move(tried.outcome)};
    }

    Repro repro_;
    const harness::RunOptions& options_;
    harness::Isolated<Replay::Result> child_;
};

/// Other times cannot show that the repro's own faults hit. And a lock that is meant to fail may
/// well break other promises under other faults.
bool counts_if_retimed(Replay::Result result, const Repro& repro) {
    return result == Replay::Result::FailsAgain ||
           (result == Replay::Result::FailsOtherwise && !is_intended(repro));
}

void adopt_result(Replay& result, Replay tried) {
    // What failed in an earlier run must still block a gate.
    for (const Fingerprint& why : result.found)
        if (!std::ranges::contains(tried.found, why)) tried.found.push_back(why);
    result.result = tried.result;
    result.outcome = std::move(tried.outcome);
    result.found = std::move(tried.found);
    result.missed = std::move(tried.missed);
    result.doubtful = std::move(tried.doubtful);
    result.retimed = std::move(tried.retimed);
    result.left_out = std::move(tried.left_out);
}

}  // namespace

Replay replay_any_seed(const Repro& repro, const harness::RunOptions& options) {
    Replay result = replay_and_survive(repro, options);
    if (harness::is_fatal(result.outcome.end_detail) || !needs_other_seeds(repro, result))
        return result;
    Neighbours neighbours(repro, options);
    Tries seeds;
    Tries timings;
    constexpr std::size_t last = 2 * (most_tries + 1) + 1;  // one of the seeds may be its own
    for (std::size_t number = 2; number <= last; ++number) {
        const bool retimed = Neighbours::is_retimed(number);
        Tries& tries = retimed ? timings : seeds;
        const auto other = tries.are_used_up() ? std::nullopt : neighbours.at(number);
        if (!other) continue;
        Replay tried = neighbours.briefly(number, *other);
        (retimed ? result.other_timings : result.other_seeds) = ++tries.runs;
        tries.steps += tried.outcome.steps;
        if (options.stop && options.stop()) tried.outcome.end = harness::End::OutOfTime;
        if (tried.outcome.end == harness::End::OutOfTime) return tried;
        if (retimed && !counts_if_retimed(tried.result, repro)) continue;
        if (tried.result == Replay::Result::Held) ++result.others_held;
        if (!says_more(tried.result, result.result, result.others_held)) continue;
        adopt_result(result, neighbours.in_full(*other, tried));
        if (retimed && !result.retimed) result.retimed = other->scenario;
        if (result.result == Replay::Result::FailsAgain) break;
    }
    return result;
}

}  // namespace lockstep::repro
