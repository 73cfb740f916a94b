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

/// Repeats runs of the tally's sample without each fault, and compares the events of servers,
/// clients and resources. The first difference clears a fault, so this usually costs less than one
/// run for each. The work has a limit, and a fault that was never compared is not reported. The
/// runs are made in a child process.
std::vector<IdleFault> idle_faults(const scenario::Scenario& scenario, const Tally& tally);

}  // namespace lockstep::harness
