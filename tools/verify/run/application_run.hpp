#pragma once

#include "tools/live/explore/episode.hpp"

#include <string>

namespace lockstep::verify {

/// Like adapter::play_episode(), but the subject may also be an application.
adapter::EpisodeResult play_any_episode(const adapter::Subject& subject,
                                        const adapter::Episode& episode,
                                        const adapter::EpisodeFiles& files);
/// Likewise for adapter::why_unplayable().
std::string why_episode_cannot_play(const adapter::Subject& subject,
                                    const adapter::Episode& episode);

}  // namespace lockstep::verify
