#pragma once

#include "core/base/format.hpp"
#include "extras/real/engine/drivers/own_bug.hpp"
#include "extras/real/episodes/runner.hpp"
#include "tools/repro/shrink/shrink.hpp"

#include <chrono>
#include <cstdio>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::real {

/// Keeps the smallest episode that is known to fail in one way. A tool offers the candidates, and
/// has the functions key_of(episode) and size_of(subject, episode, result). A run of real programs
/// costs as much as a thousand simulated ones, so no candidate is played twice.
template <class Runner>
class Shrinker {
public:
    using Episode = typename Runner::Episode;
    using RunResult = typename Runner::RunResult;

    Shrinker(const Runner& runner, Episode failed, RunResult failure,
             const repro::ShrinkOptions& options)
        : episode(std::move(failed)),
          result(std::move(failure)),
          runner_(runner),
          options_(options) {}

    bool is_over() const {
        return (options_.budget.count() > 0 && elapsed() >= options_.budget - reserve) ||
               is_stopped();
    }
    repro::ScenarioSize size() const { return size_of(runner_.subject, episode, result); }

    /// Keeps the first candidate that fails in the same way, and returns its position.
    std::optional<std::size_t> take_first_of(const std::vector<Episode>& candidates) {
        std::vector<std::size_t> fresh;
        std::set<std::string> listed;
        for (std::size_t i = 0; i < candidates.size(); ++i)
            if (const std::string key = key_of(candidates[i]);
                !refused_.contains(key) && listed.insert(key).second)
                fresh.push_back(i);
        if (fresh.empty() || is_over()) return std::nullopt;
        std::optional<std::size_t> taken;
        runner_.play_all(
            {.first_seed = 0, .seeds = fresh.size(), .enough = [&] { return taken || is_over(); }},
            [&](std::uint64_t i) { return runner_.play_in_worker(candidates[fresh[i]]); },
            [&](std::uint64_t i, typename Runner::Played played) {
                ++tried_;
                if (is_own_bug(played.result.error))
                    fmt::print(stderr, "while shrinking: {}\n", played.result.error);
                if (!played.failed() || played.result.kind != result.kind ||
                    (is_alike && !is_alike(played.result)))
                    return refuse(candidates[fresh[i]], std::move(played));
                ++taken_;
                taken = fresh[i];
                episode = candidates[fresh[i]];
                result = std::move(played.result);
            },
            [&](const harness::ExploreProgress&) {
                if (options_.on_progress) options_.on_progress({tried_, taken_, size(), elapsed()});
            });
        return taken;
    }

    /// Returns null after Ctrl-C, and for a run without a verdict. The result stays valid.
    const RunResult* result_of(const Episode& other) {
        if (!refused_.contains(key_of(other)) && !is_stopped())
            if (auto played = runner_.play(other)) refuse(other, *std::move(played));
        const std::optional<RunResult>& kept = refused_[key_of(other)];
        return kept ? &*kept : nullptr;
    }

    Episode episode;
    RunResult result;
    std::chrono::milliseconds reserve{0};  ///< the part of the budget that later stages need
    std::function<bool(const RunResult&)> is_alike;  ///< may demand more than the same kind

private:
    std::chrono::milliseconds elapsed() const { return harness::time_since(begun_); }
    bool is_stopped() const { return options_.stop && options_.stop(); }
    void refuse(const Episode& candidate, typename Runner::Played played) {
        std::optional<RunResult>& kept = refused_[key_of(candidate)];
        if (played.has_verdict()) kept = std::move(played.result);
    }

    const Runner& runner_;
    const repro::ShrinkOptions& options_;
    const std::chrono::steady_clock::time_point begun_ = std::chrono::steady_clock::now();
    std::map<std::string, std::optional<RunResult>> refused_;  ///< by key_of() their episodes
    std::uint64_t tried_ = 0;
    std::uint64_t taken_ = 0;
};

}  // namespace lockstep::real
