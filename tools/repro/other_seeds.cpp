#include "harness/explore/crash_log.hpp"
#include "harness/explore/isolated.hpp"
#include "tools/repro/repro.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

namespace lockstep::harness {
namespace {

// The search is limited by steps and not by time, so that its result is the same on all machines.
constexpr std::uint64_t fewest_other_seeds = 100;
constexpr std::uint64_t most_other_seeds = 1'000;
constexpr std::uint64_t steps_for_other_seeds = 3'000'000;

/// If the repro's own seed misses a fault, this many others must hold before the failure is gone.
constexpr std::uint64_t fewest_that_hold = 30;

/// True if a result says more than the best one so far. `held` seeds have held, with all faults.
bool says_more(Replay::Result result, Replay::Result best, std::uint64_t held) {
    using enum Replay::Result;
    if (result == Held) return best == NoLongerExercises && held >= fewest_that_hold;
    return result != NoLongerExercises && result != best;
}

bool needs_other_seeds(const Repro& repro, const Replay& own) {
    // A harmless change of timing can hide the failure from this seed. An edit means this very run.
    const bool code_has_changed = !own.same_digest && !own.edited && !own.untrustworthy;
    if (!(of_another_release(repro) || code_has_changed) || own.outcome.end == End::OutOfTime)
        return false;
    if (own.result == Replay::Result::FailsAgain) return false;
    // Finding the intended failure with another seed would hide a failure that is not intended.
    const auto unintended = [&](const Fingerprint& why) {
        return why.property != repro.fingerprint.property;
    };
    return !is_intended(repro) || std::ranges::none_of(own.found, unintended);
}

Replay fatal_replay(const Repro& repro, const Outcome& outcome, const RunOptions& options) {
    Replay result;
    result.outcome = outcome;
    add_last_results(
        result.outcome, [&] { return run(repro.scenario, outcome.seed); }, options.stop);
    result.found = failures_in_replay(repro, result.outcome);
    const auto again = [&](const Fingerprint& found) { return covers(repro.fingerprint, found); };
    result.result = std::ranges::any_of(result.found, again) ? Replay::Result::FailsAgain
                                                             : Replay::Result::FailsOtherwise;
    return result;
}

/// Tries the replay in a child process first, and repeats it here only if the child survives.
Replay replay_and_survive(const Repro& repro, const RunOptions& options) {
    Repro any_build = repro;
    any_build.build.clear();  // comparing builds would read the whole program
    IsolatedJobs child([&](std::size_t) { return replay(any_build, options).outcome; });
    Replay result;
    result.outcome = child.run(0, options.stop);
    result.outcome.seed = repro.seed;
    if (result.outcome.end == End::OutOfTime) return result;
    return is_fatal(result.outcome.end_detail) ? fatal_replay(repro, result.outcome, options)
                                               : replay(repro, options);
}

/// Replays other seeds in a child process, because any of them may end its process.
class OtherSeeds {
public:
    OtherSeeds(Repro repro, const RunOptions& options)
        : repro_(std::move(repro)),
          options_(options),
          child_([this](std::size_t seed) { return judge(seed); }) {
        repro_.build.clear();  // comparing builds would read the whole program for each seed
    }
    OtherSeeds(const OtherSeeds&) = delete;
    OtherSeeds& operator=(const OtherSeeds&) = delete;

    /// Returns only the result and a summary of the outcome.
    Replay briefly(std::uint64_t seed) {
        Replay brief;
        brief.outcome = child_.run(seed, options_.stop);
        brief.outcome.seed = seed;
        if (is_fatal(brief.outcome.end_detail))
            return fatal_replay(repro_, brief.outcome, options_);
        if (brief.outcome.end == End::OutOfTime) return brief;
        if (brief.outcome.measured.empty()) return in_full(brief);  // judge() threw
        brief.result = static_cast<Replay::Result>(brief.outcome.measured.front());
        return brief;
    }

    Replay in_full(const Replay& brief) {
        if (is_fatal(brief.outcome.end_detail)) return brief;
        repro_.seed = brief.outcome.seed;
        return replay(repro_, options_);
    }

private:
    Outcome judge(std::uint64_t seed) {
        repro_.seed = seed;
        Replay tried = replay(repro_);
        tried.outcome.measured = {static_cast<std::int64_t>(tried.result)};
        return std::move(tried.outcome);
    }

    Repro repro_;
    const RunOptions& options_;
    IsolatedJobs child_;
};

}  // namespace

Replay replay_any_seed(const Repro& repro, const RunOptions& options) {
    Replay result = replay_and_survive(repro, options);
    if (is_fatal(result.outcome.end_detail) || !needs_other_seeds(repro, result)) return result;
    OtherSeeds others(repro, options);
    std::uint64_t steps = 0;
    for (std::uint64_t seed = 1; result.result != Replay::Result::FailsAgain; ++seed) {
        if (result.other_seeds >=
            (steps < steps_for_other_seeds ? most_other_seeds : fewest_other_seeds))
            break;
        if (seed == repro.seed) continue;
        Replay tried = others.briefly(seed);
        ++result.other_seeds;
        steps += tried.outcome.steps;
        if (options.stop && options.stop()) tried.outcome.end = End::OutOfTime;
        if (tried.outcome.end == End::OutOfTime) return tried;
        if (tried.result == Replay::Result::Held) ++result.others_held;
        if (!says_more(tried.result, result.result, result.others_held)) continue;
        tried = others.in_full(tried);
        // What failed with the earlier seed must still block a gate.
        for (const Fingerprint& why : result.found)
            if (std::ranges::find(tried.found, why) == tried.found.end())
                tried.found.push_back(why);
        result.result = tried.result;
        result.outcome = std::move(tried.outcome);
        result.found = std::move(tried.found);
        result.missed = std::move(tried.missed);
    }
    return result;
}

}  // namespace lockstep::harness
