#pragma once

#include "tools/live/explore/episode.hpp"

#include <cstddef>
#include <vector>

/// The candidates with which the shrinker of `live` shrinks the failure of an application.
namespace lockstep::verify {

/// Each lacks one fault, or has less of a chosen interleaving.
std::vector<adapter::Episode> simpler_episodes(const adapter::Episode& episode);
/// Each has one of the faults of the failed run, at the same request of the run without any. An
/// earlier fault may have done nothing but give that request another number.
std::vector<adapter::Episode> single_faults(const adapter::Episode& episode, const Observed& failed,
                                            const Observed& fault_free);
adapter::Episode without_faults(adapter::Episode episode);
/// Each has shorter waits, the shortest first.
std::vector<adapter::Episode> shorter_episodes(const adapter::Episode& episode);

/// The timed faults come first in this count, and then those at requests.
std::size_t faults_in(const adapter::Episode& episode);
adapter::Episode without_fault(adapter::Episode episode, std::size_t fault);

}  // namespace lockstep::verify
