#pragma once

#include "extras/real/verify/model/episode.hpp"

#include <cstddef>
#include <vector>

/// The candidates with which a failure is shrunk.
namespace lockstep::real::verify {

/// Each lacks one fault, or has less of a chosen interleaving.
std::vector<Episode> simpler_episodes(const Episode& episode);
/// Each has one of the faults of the failed run, at the same request of the run without any. An
/// earlier fault may have done nothing but give that request another number.
std::vector<Episode> single_faults(const Episode& episode, const Observed& failed,
                                   const Observed& fault_free);
Episode without_faults(Episode episode);
/// Each has shorter waits, the shortest first.
std::vector<Episode> shorter_episodes(const Episode& episode);

/// The timed faults come first in this count, and then those at requests.
std::size_t faults_in(const Episode& episode);
Episode without_fault(Episode episode, std::size_t fault);

}  // namespace lockstep::real::verify
