#pragma once

#include "extras/real/episodes/runner.hpp"
#include "extras/real/live/explore/episode.hpp"

#include <optional>

namespace lockstep::real::live {

using Runner = RunnerOf<Subject, Episode, EpisodeResult>;

/// Runs the lock once to measure its timing, such as the lease length, and stores the results in
/// `subject`. Returns an error if the run fails or the user presses Ctrl-C.
Result<void> survey(Subject& subject, const Workers& workers);

}  // namespace lockstep::real::live
