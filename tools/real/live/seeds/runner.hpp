#pragma once

#include "tools/real/episodes/runner.hpp"
#include "tools/real/live/explore/episode.hpp"

#include <optional>

namespace lockstep::adapter {

using Runner = RunnerOf<Subject, Episode, EpisodeResult>;

/// Measures the lock, for example its lease, and stores the results in `subject`. Returns an error
/// if that fails, or after Ctrl-C.
std::optional<Error> survey(Subject& subject, const Workers& workers);

}  // namespace lockstep::adapter
