#pragma once

#include "scenarios/format/scenario.hpp"
#include "sim/disk.hpp"
#include "sim/fault.hpp"
#include "sim/network.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::scenario {

/// Raise this number when an existing draw changes its meaning. Within one epoch, a seed always
/// draws the same values.
inline constexpr std::uint32_t plan_epoch = 3;

/// The settings of one run: a scenario with all values that its seed has drawn.
struct Resolved {
    std::uint64_t seed = 0;
    std::string service;
    bool has_tokens = true;                 ///< the service's grants have fencing tokens
    std::vector<std::string> servers;       ///< processes 1, 2, ...
    std::vector<std::string> clients;       ///< the processes after the servers
    std::vector<std::string> resources;     ///< after the clients; lock k guards resource k
    std::vector<std::string> rude_clients;  ///< after the resources
    std::vector<std::string> locks;         ///< names of locks 1, 2, ...

    Duration ttl;
    Duration renew_every;
    Ppm drift_bound;
    Duration margin;
    std::optional<Duration> checkpoint_every;
    Duration lock_delay;  ///< zero: no delay
    Duration recovery;    ///< how much longer than its lease a dead client's lock can stay taken
    Duration hold_max;    ///< zero: no limit
    ServerLimits limits;
    std::uint32_t sessions = 1;  ///< per client
    Duration timer_resolution;
    std::vector<std::vector<std::string>> zones;  ///< the servers of each zone; empty: no zones
    std::vector<std::pair<std::string, std::string>> service_settings;

    Duration election_min;
    Duration election_max;
    Duration heartbeat;
    std::uint64_t snapshot_every = 0;
    RaftSettings raft;  ///< as written; the members above have the values that were drawn

    ResourceKind resource = ResourceKind::Store;
    Fencing fencing = Fencing::Fenced;
    sim::LinkModel server_link;  ///< between servers
    sim::LinkModel client_link;  ///< all other links
    sim::DiskModel disk;
    Workload workload;

    Duration faults_for;  ///< all faults end by this time
    Duration quiet;       ///< how long the run continues after that
    Duration slack;
    bool wire_codec = false;
    bool recoverable = true;  ///< liveness is checked after the faults

    sim::FaultPlan plan;                           ///< listed faults first, then drawn ones
    std::vector<std::string> expected_violations;  ///< only those whose condition is met

    /// LIVE-1: there must be a leader within ten election timeouts after healing.
    Duration live1_bound() const { return election_max * sim::timeouts_to_recover; }
    /// How long a client may rely on a lease that was just renewed, by its own clock.
    Duration usable_ttl() const { return shrink(ttl, drift_bound) - margin; }
    /// How long a new client may wait for a lock after healing. There must be a leader first. Then
    /// the lease of a crashed holder expires, and the lock becomes free.
    Duration longest_wait() const {
        return live1_bound() + stretch(ttl, drift_bound) + lock_delay + recovery + slack;
    }
    /// How long a worker may still be busy after it was told to stop.
    Duration longest_turn() const;
    bool is_fleet() const { return clients.size() > limits::clients; }
    /// One line for each value that was drawn.
    std::vector<std::string> drawn;

    bool mixed_settings = false;
    bool audits = false;
    std::uint32_t shards = 1;
    std::uint32_t group_size = 0;
    std::uint32_t spares = 0;  ///< the last of `servers`
    /// Listed ones first. If there are any, the process `operator` follows the rude clients.
    std::vector<Operation> operations{};
    std::vector<std::string> expected_to_hold{};  ///< only those whose condition is met
    /// A listed fault whose place in a worker's turn the seed has chosen.
    struct ChosenStrike {
        std::size_t listed = 0;   ///< position in Scenario::faults
        std::size_t planned = 0;  ///< position in `plan`
    };
    std::vector<ChosenStrike> chosen_strikes{};
    Duration message_cost{};
    /// Maps an index in `plan` to the index of the same fault in Scenario::faults. The indexes can
    /// differ, because a fault with three targets has three entries in `plan`. Random faults come
    /// last in `plan`, and are not mapped.
    std::vector<std::size_t> listed_positions{};
    std::uint64_t age = 0;

    /// How long a message may wait at a server behind the messages of all other processes.
    Duration longest_queue() const;
    std::uint32_t first_servers() const {
        return static_cast<std::uint32_t>(servers.size()) - spares;
    }
    /// False if all servers are the voters of one group for the whole run.
    bool has_groups() const { return shards > 1 || spares > 0 || !operations.empty(); }
};

/// The message kinds and roles of a service at which drawn faults can be aimed. Message kinds are
/// grouped by sender and receiver. Any of the lists may be empty.
struct Vocabulary {
    std::vector<std::string> between_servers;
    std::vector<std::string> from_clients;
    std::vector<std::string> to_clients;
    std::vector<std::string> roles;
};
/// Returns the vocabulary of the service `raft`. Its order determines what seeds draw.
Vocabulary raft_vocabulary();

/// Draws all values that the scenario leaves open. Each draw has its own random stream, keyed by
/// its name. So setting one value directly does not change the others. The scenario must have
/// passed `check`. `words` must belong to the scenario's service. harness::resolve finds the right
/// vocabulary by itself.
Resolved resolve(const Scenario& scenario, std::uint64_t seed, const Vocabulary& words);
/// For scenarios of the service `raft`, or without a swarm.
Resolved resolve(const Scenario& scenario, std::uint64_t seed);

/// Returns the scenario with that seed's draws written into it: drawn values as numbers, and the
/// whole fault plan as listed faults instead of a swarm. Resolving the result gives the same
/// numbers and plan for every seed.
Scenario pinned(const Scenario& scenario, const Resolved& resolved);

}  // namespace lockstep::scenario
