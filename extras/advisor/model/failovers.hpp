#pragma once

#include "extras/advisor/model/sweep.hpp"
#include "harness/run.hpp"
#include "scenarios/format/scenario.hpp"

#include <cstddef>
#include <cstdint>

namespace lockstep::advisor {

/// Measures how long a cluster has no working leader after its leader was killed, until another
/// server has applied an entry of its own term. This describes failovers as outages. Returns
/// `count` lengths or a few more.
logs::Series measure_failovers(std::uint64_t seed, std::size_t count);

/// Returns a scenario of one hour with three servers and two clients that both want the lock all
/// the time. Add faults to it.
scenario::Scenario whole_cluster(const lease::Setting& setting, const Conditions& conditions);
/// Returns a fault that hits the process with that role: "leader", "holder".
sim::Fault fault_at(sim::FaultKind kind, const char* role, sim::SimTime start, Duration length);
/// Runs the scenario and keeps its log. Throws std::runtime_error if the run does not finish.
harness::Outcome run_cluster(const scenario::Scenario& s, std::uint64_t seed);

}  // namespace lockstep::advisor
