#pragma once

#include "harness/verdict/tally.hpp"
#include "scenarios/scenario.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace lockstep::harness {

/// A fault that fired but had no effect: the compared runs had the same events without it. It is
/// either one `[[fault]]` of the scenario, or one kind of random fault from `swarm.kinds`.
struct IdleFault {
    sim::FaultKind kind = {};
    std::optional<std::size_t> listed;  ///< index in Scenario::faults; empty for a random fault
    std::uint64_t compared_runs = 0;
    std::uint64_t fired = 0;  ///< how often the fault fired in all runs, compared or not
};

/// Returns the faults that fired but had no effect. To find them, a child process repeats some runs
/// without each fault, and compares the events of servers, clients and resources. It stops at the
/// first difference, so a fault usually costs less than one run. The total work is limited, and a
/// fault that was never compared is not reported.
std::vector<IdleFault> idle_faults(const scenario::Scenario& scenario, const Tally& tally);

}  // namespace lockstep::harness
