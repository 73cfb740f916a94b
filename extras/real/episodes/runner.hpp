#pragma once

#include "core/base/result.hpp"
#include "extras/real/engine/common/work_folder.hpp"
#include "extras/real/episodes/result.hpp"
#include "extras/real/wire/secrets.hpp"
#include "harness/explore/explore.hpp"
#include "support/text/packed.hpp"

#include <chrono>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <utility>

namespace lockstep::real {

/// The files that a run leaves.
struct KeptFiles {
    std::string stem = {};  ///< of the log, the history and the timeline; empty: no file stays
    std::filesystem::path trace = {};
};

/// The processes that make runs. Each run gets a process and a folder of its own. Its result
/// travels as a lockstep::packed() text.
struct Workers {
    using OnProgress = std::function<void(const harness::ExploreProgress&)>;
    struct Answer {
        std::optional<Result<std::string>> packed;  ///< absent after a time limit or Ctrl-C
        Duration processor;
    };

    unsigned jobs = 1;
    std::chrono::milliseconds watchdog{600'000};  ///< wall time of one run
    std::filesystem::path folder = {};            ///< for the files of all runs
    std::function<void()> on_wait = nullptr;      ///< is called a few times a second during runs
    /// Ends each run that is still under way then, as the watchdog does.
    std::optional<std::chrono::steady_clock::time_point> deadline = {};
    /// Is called a few times a second with the status message of a run in progress. The message is
    /// empty if there is nothing to report.
    std::function<void(const std::string&)> on_notice = nullptr;

    /// Sets `folder`. Keep the result until the last run has ended.
    Result<WorkFolder> make_folder();
    /// For Setup::store.
    std::filesystem::path store() const { return folder / "store"; }

    Answer call_apart(const std::function<std::string(const EpisodeFiles&)>& body,
                      const KeptFiles& kept) const;
    /// Calls `in_worker` for each seed of the plan, and passes on the results in that order.
    harness::Exploration call_all(
        harness::ExplorePlan plan, const std::function<std::string(std::uint64_t)>& in_worker,
        const std::function<void(std::uint64_t, const Result<std::string>&)>& on_answer,
        const OnProgress& on_progress) const;
    /// For an episode that has given two different runs. Plays it again with traces, and names
    /// their first difference and its likely source.
    std::string difference_in(
        const Secrets& secrets,
        const std::function<std::optional<Played>(const KeptFiles&)>& play) const;
};

/// Plays the episodes of one tool, by its function play_episode(subject, episode, files).
template <class Subject, class ItsEpisode, class ItsResult>
struct RunnerOf {
    using Episode = ItsEpisode;
    using RunResult = ItsResult;
    using Played = PlayedAs<RunResult>;

    Subject subject;
    Workers workers = {};

    /// Only for the function `in_worker` of play_all().
    Played play_in_worker(const Episode& episode, const KeptFiles& kept = {}) const {
        const auto play = [&](const EpisodeFiles& files) {
            Subject tested = subject;
            tested.setup.store = workers.store();
            return lockstep::packed(play_episode(tested, episode, files));
        };
        const Workers::Answer answer = workers.call_apart(play, kept);
        Played played{{}, answer.processor, !answer.packed};
        if (!answer.packed) return played;
        if (const Result<std::string>& text = *answer.packed)
            played.result = lockstep::unpacked<RunResult>(text.value());
        else
            played.result.error = text.error().message;
        return played;
    }

    /// See Workers::call_all().
    harness::Exploration play_all(const harness::ExplorePlan& plan,
                                  const std::function<Played(std::uint64_t)>& in_worker,
                                  const std::function<void(std::uint64_t, Played)>& on_played,
                                  const Workers::OnProgress& on_progress = nullptr) const {
        const auto on_answer = [&](std::uint64_t seed, const Result<std::string>& text) {
            Played played = text ? lockstep::unpacked<Played>(text.value()) : Played();
            if (!text) played.result.error = text.error().message;
            on_played(seed, std::move(played));
        };
        return workers.call_all(
            plan, [&](std::uint64_t seed) { return lockstep::packed(in_worker(seed)); }, on_answer,
            on_progress);
    }

    /// Returns nothing after Ctrl-C.
    std::optional<Played> play(const Episode& episode, const KeptFiles& kept = {}) const {
        std::optional<Played> played;
        play_all(
            {.seeds = 1}, [&](std::uint64_t) { return play_in_worker(episode, kept); },
            [&](std::uint64_t, Played one) { played = std::move(one); });
        return played;
    }
};

}  // namespace lockstep::real
