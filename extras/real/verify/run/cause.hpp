#pragma once

#include "extras/real/verify/model/episode.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace lockstep::real::verify {

struct Cause {
    std::string text;                     ///< says only what a run has shown
    std::vector<std::uint64_t> evidence;  ///< see Episode::evidence
};

/// Returns the result of a run, or null if there is no time for it. The result stays valid.
using TryEpisode = std::function<const RunResult*(const Episode&)>;

/// Tries the failed episode without each of its faults, or with its workers kept apart. Compares it
/// with the nearest of these runs that passes.
Cause cause_of(const Application& application, const Episode& episode, const RunResult& failure,
               const TryEpisode& try_episode);

/// "a, b and c"
std::string listed(std::vector<std::string> words);

}  // namespace lockstep::real::verify
