#pragma once

#include "core/base/result.hpp"
#include "harness/explore/explore.hpp"
#include "tools/live/common/work_folder.hpp"
#include "tools/live/explore/episode.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>

/// Runs episodes in the workers of harness::explore. Each gets a process and a folder of its own.
namespace lockstep::adapter {

struct Take {
    Episode episode;
    std::string stem = {};  ///< of the log, the history and the timeline; empty: no file stays
    std::filesystem::path trace = {};
};

struct Played {
    EpisodeResult result;
    Duration processor = {};
    bool timed_out = false;            ///< if so, `result` is empty
    std::optional<bool> repeats = {};  ///< a second run was the same; absent: there was none
    Episode episode = {};              ///< only set for SeedsReport::add()

    bool has_verdict() const { return !timed_out && result.error.empty(); }
    bool failed() const { return has_verdict() && is_failure(result.verdict.outcome); }
};

/// Throws if a bug of Lockstep has ended one of them.
bool is_same_run(const Played& one, const Played& other);

struct Runner {
    Subject subject;
    unsigned jobs = 1;
    std::chrono::milliseconds watchdog{600'000};  ///< wall time of one run
    std::filesystem::path folder = {};            ///< for the files of all runs
    std::function<void()> on_wait = nullptr;      ///< is called a few times a second during runs

    /// Sets `folder`. Keep the result until the last run has ended.
    Result<live::WorkFolder> make_folder();

    /// Only for the function `in_worker` of play_all().
    Played play_in_worker(const Take& take) const;
    /// Calls `in_worker` for each seed of the plan, and passes on the results in that order.
    harness::Exploration play_all(
        harness::ExplorePlan plan, const std::function<Played(std::uint64_t)>& in_worker,
        const std::function<void(std::uint64_t, Played)>& on_played,
        const std::function<void(const harness::ExploreProgress&)>& on_progress = nullptr) const;
    /// Returns nothing after Ctrl-C.
    std::optional<Played> play(const Take& take) const;
    /// Replaces the subject by surveyed(subject). After Ctrl-C, that is an error, too.
    std::optional<Error> survey();

    /// For an episode that has given two different runs. Plays it again with traces, and names
    /// their first difference and its likely source.
    std::string difference_in(const Episode& episode) const;
};

}  // namespace lockstep::adapter
