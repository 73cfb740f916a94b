#pragma once

#include "scenarios/format/scenario.hpp"

#include <cstddef>
#include <cstdint>
#include <set>

/// Moves the faults of a sweep, so that its seeds cover the whole time between two renewals.
///
/// Sessions always open right after the first election. So a fault at a fixed time would meet the
/// same point of the renewal cycle in every run. So would a fault at a fixed distance from a pause
/// or a restart, after which the cycle begins anew.
namespace lockstep::lease {

/// Faults with at most this time between the end of one and the start of the next keep their
/// distance, because the scenario's story may rest on it.
inline constexpr Duration close_gap = seconds(10);

/// True if the scenario has faults that may be delayed. False if the faults must keep their exact
/// times, for example in a saved failing run.
bool shifts_faults(const scenario::Scenario& scenario);

/// Delays all faults and operations by the same amount, which depends on the seed. `cycle` is the
/// renewal interval.
void shift_faults(scenario::Scenario& pinned, std::uint64_t seed, Duration cycle);

/// Makes each gap that is longer than `close_gap` longer still, by less than `cycle`.
void widen_gaps(scenario::Scenario& pinned, std::uint64_t seed, Duration cycle);

/// Returns the positions in Scenario::faults of the faults that have the same distance from an
/// earlier fault or operation in all seeds from 1 to `seeds`.
std::set<std::size_t> close_faults(const scenario::Scenario& scenario, std::uint64_t seeds);

}  // namespace lockstep::lease
