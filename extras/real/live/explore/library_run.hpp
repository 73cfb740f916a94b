#pragma once

#include "extras/real/engine/simulated/simulated_engine.hpp"
#include "extras/real/live/explore/episode.hpp"

namespace lockstep::real::live {

/// Plays an episode with the user's adapter or wrapper, on an engine that has started nothing yet.
/// Fills in all but what the world knows. Throws Refusal.
EpisodeResult run_library(const Subject& subject, const Episode& episode, const EpisodeFiles& files,
                          SimulatedEngine& engine);

}  // namespace lockstep::real::live
