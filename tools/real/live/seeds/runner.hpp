#pragma once

#include "tools/real/episodes/runner.hpp"
#include "tools/real/live/explore/episode.hpp"

#include <optional>

namespace lockstep::adapter {

using Runner = RunnerOf<Subject, Episode, EpisodeResult>;

/// Replaces the subject by surveyed(subject). After Ctrl-C, that is an error, too.
std::optional<Error> survey(Subject& subject, const Workers& workers);

}  // namespace lockstep::adapter
