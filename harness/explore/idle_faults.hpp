#pragma once

#include "harness/verdict/tally.hpp"
#include "scenarios/scenario.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace lockstep::harness {

/// A `[[fault]]`, or a kind in `swarm.kinds`, that fired but changed no event of any compared run.
struct IdleFault {
    sim::FaultKind kind = {};
    std::optional<std::size_t> listed;  ///< position in Scenario::faults; absent for a swarm's kind
    std::uint64_t compared_runs = 0;
    std::uint64_t fired = 0;  ///< in all runs of the tally, as Tally::faults counts them
};

/// Returns the faults that fired but had no effect. To find them, a child process repeats some runs
/// without each fault, and compares the events of servers, clients and resources. It stops at the
/// first difference, so a fault usually costs less than one run. The total work is limited, and a
/// fault that was never compared is not reported.
std::vector<IdleFault> idle_faults(const scenario::Scenario& scenario, const Tally& tally);

}  // namespace lockstep::harness
