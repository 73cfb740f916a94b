#pragma once

#include "live/explore/episode.hpp"

/// What surveyed() and play_episode() do if Subject::own is given.
namespace lockstep::adapter {

/// Throws Refusal.
Subject own_surveyed(const Subject& subject, const EpisodeFiles& files);
/// May throw: play_episode() turns that into EpisodeResult::error.
EpisodeResult play_own_episode(const Subject& subject, const Episode& episode,
                               const EpisodeFiles& files);

}  // namespace lockstep::adapter
