#pragma once

#include "scenarios/format/drawer.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/format/scenario.hpp"

#include <cstddef>
#include <span>

/// Where a listed fault without `when` strikes in the turn of a worker.
///
/// A worker checks its lock and sends its write in the same simulated instant, so no time of day
/// falls between the two. In a real process, a pause can. So each seed chooses a place for a fault
/// that stops a worker or holds up its writes. In odd seeds, the fault waits for the worker's next
/// check. In even seeds, it mostly starts at its time, and sometimes waits for another point.
namespace lockstep::scenario {

/// Returns how long a fault may wait for a point in a worker's turn, or zero if it never waits.
Duration longest_wait_for_point(const Scenario& scenario, const sim::Fault& fault);

/// Gives a trigger to the faults that the listed fault with this position has become, if the seed
/// chooses a point. They all get the same trigger, so they still start together. Returns false if
/// there was nothing to choose.
bool choose_strike(const Scenario& scenario, std::size_t position, std::span<sim::Fault> faults,
                   const Resolved& run, Drawer& draw);

}  // namespace lockstep::scenario
