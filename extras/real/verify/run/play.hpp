#pragma once

#include "extras/real/episodes/runner.hpp"
#include "extras/real/verify/model/episode.hpp"

#include <filesystem>
#include <optional>
#include <string>

namespace lockstep::real::verify {

/// Repeats a failed run with more patience, if its failure may be due to Lockstep's own haste.
/// Needs a process of its own, as a sandbox::World does.
RunResult play_episode(const Subject& subject, const Episode& episode, const EpisodeFiles& files);

/// An episode whose failure must outlive its process, which a limit or Ctrl-C may end while it
/// waits for a late recovery.
struct WatchedEpisode {
    const Episode& episode;
    std::filesystem::path failure_file;  ///< exists from the failure on, unless the run then passes
};
RunResult play_episode(const Subject& subject, const WatchedEpisode& watched,
                       const EpisodeFiles& files);
/// Reads and removes a WatchedEpisode::failure_file. Returns std::nullopt if there is none.
std::optional<RunResult> take_failure(const std::filesystem::path& file);

/// Says which fault of an episode, perhaps one edited by hand, cannot be played. Empty: none.
std::string why_episode_cannot_play(const Subject& subject, const Episode& episode);

/// Lengths for Episode::recoveries, between these two.
std::vector<Duration> recoveries_between(Duration shortest, Duration longest);

/// Returns the plan for a fault-free run. Its workers run for the time of --for plus `more`.
Episode working_longer(const Application& application, Duration more);
/// Returns `episode` with jumps of simulated time turned off, to test whether the workers still
/// recover. Returns std::nullopt if no such jump can explain the recovery in `recovered`.
std::optional<Episode> recovering_without_skips(Episode episode, const Observed& recovered);
/// Returns `episode` without such jumps after the time `from`, to test whether it still fails. A
/// jump pauses all machines, which may outlast a timeout.
Episode failing_without_skips(const Application& application, Episode episode, Duration from);
/// True if a change that the first run makes comes only after --for. That surely is a recovery.
bool does_usual_work_late(const Observed& run, const Observed& first);
/// Sets Recovery::last_news. What is new in the run of working_longer(), too, such as the trimming
/// of a full list, comes with time alone, and is no recovery.
void set_last_news(Observed& run, const Observed& longer);

using Runner = RunnerOf<Subject, Episode, RunResult>;

}  // namespace lockstep::real::verify
