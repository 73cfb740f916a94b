#pragma once

#include "harness/verdict/tally.hpp"
#include "scenarios/format/scenario.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

namespace lockstep::harness {

/// A fault that never fired, or had no effect: repeating runs without it gave the same events.
/// A reset or a dead connection also has an effect if it only broke an open connection.
/// Describes either one `[[fault]]` table of the scenario, or one kind of random fault.
struct IdleFault {
    sim::FaultKind kind = {};
    std::optional<std::size_t> listed;  ///< index in Scenario::faults; empty for a random fault
    std::uint64_t compared_runs = 0;    ///< zero if it never fired
    std::uint64_t fired = 0;   ///< how often the fault fired, summed over all runs of the scenario
    bool is_demanded = false;  ///< further seeds were tried for it
};

struct IdleFaults {
    std::vector<IdleFault> faults;
    std::uint64_t further_seeds = 0;  ///< that were tried
    /// Those of them in which a fault first had an effect. They must count as runs.
    std::vector<std::uint64_t> telling_seeds;
};

/// Returns the faults without an effect. A child process repeats some runs with one fault removed,
/// and compares the events. With `demands_effects`, it tries further seeds for each listed fault
/// that may not be harmless. For other faults the search has a step limit, so the list may be
/// incomplete. Returns std::nullopt if time ran out first, or one of these runs crashed.
std::optional<IdleFaults> idle_faults(const scenario::Scenario& scenario, const Tally& tally,
                                      bool demands_effects,
                                      const std::function<bool()>& out_of_time);

}  // namespace lockstep::harness
