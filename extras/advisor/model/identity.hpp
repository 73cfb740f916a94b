#pragma once

#include "extras/advisor/model/sweep.hpp"

#include <cstdint>

namespace lockstep::advisor {

/// Returns a hash of everything that determines the results of a plan: settings, lengths and times
/// of the events in the world, span and seed. The shard and the number of jobs do not count. Raise
/// `model_epoch` by hand when a change to the model itself changes results.
std::uint64_t identity_of(const SweepPlan& plan);
/// True if two identities, of any releases, belong to plans with the same results.
bool same_sweep(std::uint64_t a, std::uint64_t b);

}  // namespace lockstep::advisor
