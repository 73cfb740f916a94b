#pragma once

#include "scenarios/format/scenario.hpp"

#include <functional>
#include <string>
#include <vector>

namespace lockstep::repro {

/// One step towards a simpler scenario.
struct Candidate {
    scenario::Scenario scenario;
    std::string what;  ///< "without fault 3 (pause of worker-a for 15 s)", "4 clients"
    /// The candidate lacks one whole thing: a fault, a client, a server, a lock or a session. A
    /// result is minimal if it no longer fails after any such removal.
    bool removal = false;
};

/// Defines what simpler means: fewer faults, clients, servers, locks, sessions and operations; a
/// shorter horizon; shorter and rounder durations and times; a plainer network, disk and lease;
/// fewer dimensions of the swarm; weaker kinds of faults. The largest steps come first. Every
/// candidate passes `scenario::check` and differs from `scenario`. Every chain of candidates ends.
std::vector<Candidate> simpler(const scenario::Scenario& scenario);

}  // namespace lockstep::repro
