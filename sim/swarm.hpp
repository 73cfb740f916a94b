#pragma once

#include "sim/fault.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::sim {

/// The input for drawing a fault plan.
struct SwarmInput {
    std::uint64_t seed = 0;
    std::vector<std::string> servers;
    std::vector<std::string> clients;
    std::vector<std::string> resources;
    /// Such as TTL, renewal interval and election timeout. Many faults last a little shorter or
    /// longer than one of these.
    std::vector<Duration> interesting;
    // Kinds of messages that may be dropped, by sender and receiver.
    std::vector<std::string> between_servers;
    std::vector<std::string> from_clients;
    std::vector<std::string> to_clients;
    std::vector<std::string> roles;  ///< roles that faults may be aimed at
    Duration from;                   ///< the earliest start
    Duration to;                     ///< the latest end
    std::vector<FaultKind> kinds;    ///< kinds of faults; empty: all
    Ppm drift_bound{10'000};         ///< no two clocks drift apart faster than this
    bool break_clocks = false;       ///< some seeds freeze clocks
    bool break_disks = false;        ///< some seeds have disks that rot or lie
    /// If true, faults may take down more than a minority of the servers.
    bool unlimited = false;
    std::vector<std::string> groups;  ///< groups that may fail as a whole, such as `zone-1`
    /// Some seeds have dead connections. Only a scenario that names this kind asks for them, so the
    /// seeds of other scenarios keep their plans.
    bool kill_connections = false;
    bool damage_frames = false;  ///< likewise
};

struct SwarmPlan {
    FaultPlan faults;                     ///< ordered by kind, then as drawn
    std::vector<std::string> dimensions;  ///< one line for each kind of fault that this seed has
};

/// Draws which kinds of faults a seed has and how severe they are, and then the plan. Most seeds
/// have about half of the kinds. This finds bugs that show only while some other kinds are absent.
/// (Groce, Zhang, Eide, Chen, Regehr: Swarm Testing, ISSTA 2012.) Each kind has its own random
/// stream, keyed by its name. So adding or removing a kind does not change the draws of the others.
SwarmPlan draw_swarm(const SwarmInput& input);

}  // namespace lockstep::sim
