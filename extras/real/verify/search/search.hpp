#pragma once

#include "extras/real/verify/results/report.hpp"
#include "harness/explore/explore.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>

/// Chooses which faults `lockstep verify` injects, and in which order. See
/// docs/test-your-program.md.
namespace lockstep::real::verify {

/// This many runs are always enough for a verdict; auxiliary runs count, too. If a limit such as
/// --max-runs stops the search sooner, the result may be "undecided".
inline constexpr std::uint64_t most_runs_of_first_part = 150;
/// Default limits on the number of runs. The search groups similar requests, and first injects
/// faults at one request per group: `usual_runs_of_groups` limits this phase. `usual_runs_of_rest`
/// limits the later phase, which tries everything else.
inline constexpr std::uint64_t usual_runs_of_groups = 3'000;
inline constexpr std::uint64_t usual_runs_of_rest = 200;

struct SearchOptions {
    std::optional<std::uint64_t> most_runs{};
    std::chrono::milliseconds budget{0};  ///< wall time; zero: no limit
    harness::SeedRange seeds{};
    std::size_t most_faults = 2;
    bool keeps_going = false;  ///< after a failure
    /// Is called a few times a second. `stage` is empty while cases are tried.
    std::function<void(const std::string& stage, const harness::ExploreProgress&)> on_progress{};
    /// Is called once, after the first cases, with the runs that are planned and their processor
    /// time.
    std::function<void(std::uint64_t runs, Duration processor)> on_estimate{};
};

/// Episodes that may be played at the same time.
struct Batch {
    std::span<const Episode> episodes;
    /// Gets the results in their order. Returns false if it wants no further one.
    std::function<bool(std::size_t, Played)> take;
    bool takes_turns = false;  ///< because the runs share files
    /// No run begins after this, and those that are under way time out.
    std::optional<std::chrono::steady_clock::time_point> deadline{};
    std::function<void()> on_wait{};  ///< see Workers
    /// Is called at the end for each run that has failed, with its result before any wait for a
    /// late recovery. That includes the runs which were aborted, or which `take` did not want.
    std::function<void(std::size_t, RunResult)> on_failure{};
};

/// All that the search needs from outside.
struct Player {
    std::function<void(const Batch&)> play;
    std::function<std::string(const Episode&)> difference_in{};  ///< see Workers
};

/// Searches until the first failure, or until a limit. Adds all results to the report, which says
/// which shard this is. Sets in the subject what the first runs have shown, so the player must use
/// that one. The cases and their order do not depend on the number of jobs.
void search(Report& report, Subject& subject, const Player& player, const SearchOptions& options);

}  // namespace lockstep::real::verify
