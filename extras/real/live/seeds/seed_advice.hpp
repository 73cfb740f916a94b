#pragma once

#include "extras/real/live/explore/episode.hpp"
#include "extras/real/live/seeds/runner.hpp"

#include <string>

namespace lockstep::real::live {

/// Says what to change in the library. Plays the episode again with one difference at a time, to
/// find out what its failure needs. Empty if the servers are under test.
std::string advice_for(const Runner& runner, const Episode& episode, const EpisodeResult& result);

}  // namespace lockstep::real::live
