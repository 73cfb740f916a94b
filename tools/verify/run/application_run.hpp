#pragma once

#include "tools/live/explore/episode.hpp"

namespace lockstep::adapter {

/// Like play_episode(), but the subject may also be an application.
EpisodeResult play_any_episode(const Subject& subject, const Episode& episode,
                               const EpisodeFiles& files);
/// Likewise for why_unplayable().
std::string why_episode_cannot_play(const Subject& subject, const Episode& episode);

}  // namespace lockstep::adapter
