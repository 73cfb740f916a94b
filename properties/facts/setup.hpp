#pragma once

#include "core/base/strong.hpp"
#include "core/base/time.hpp"
#include "core/events/member_events.hpp"
#include "properties/facts/worker_ids.hpp"
#include "sim/types.hpp"

#include <string>
#include <vector>

namespace lockstep::properties {

class Transfers;

/// What a protected resource refuses (core/resource).
enum class FencingMode : std::uint8_t {
    Fenced,     ///< writes below (token, n), and reads below the token
    WriteOnly,  ///< only writes; reads do not raise the token that the resource remembers
    None,
    /// Tokens are not compared. A row accepts an update only if the update was computed from the
    /// row's current version. An endpoint recognizes repeated calls by their keys.
    Conditional,
};

/// How late a process may do something that depends only on its own clock.
inline constexpr Duration prompt = milliseconds(10);

/// What the properties know about a run in advance: names for evidence, and the numbers from which
/// bounds are computed. All durations are in simulated time, unless a property says otherwise.
struct Setup {
    struct Process {
        sim::ProcessId id;
        sim::ProcessKind kind;
        std::string name;
    };
    struct Guard {
        sim::ProcessId resource;
        LockId lock;
    };

    std::vector<Process> roster;
    const WorkerIds* workers = &WorkerIds::none;
    std::uint32_t group = UINT32_MAX;  ///< the Raft group that is judged, if there are several
    std::vector<std::string> locks;    ///< the name of lock i is at i - 1
    std::vector<Guard> guards;         ///< which lock guards a resource
    std::vector<std::string> points;   ///< names of the points in a worker's turn, by number

    Duration ttl = seconds(12);
    Ppm drift_bound{10'000};
    Duration margin = milliseconds(50);
    Duration renew_every = seconds(4);
    /// How long a client waits before it repeats a request that was not answered.
    Duration retry_every = milliseconds(500);
    /// The time between two checkpoints of the leases. Zero if there are none.
    Duration checkpoint_every;
    Duration election_timeout_min = seconds(1);
    Duration election_timeout_max = seconds(2);
    Duration heartbeat = milliseconds(100);
    std::uint64_t snapshot_every = 0;  ///< log entries between two snapshots; zero if unknown
    Duration lock_delay;               ///< zero if there is none
    /// How much longer than its lease a lock can stay taken after its holder has died.
    Duration recovery;
    Duration hold_max;  ///< zero if there is none
    /// How long a client may wait for a lock. Duration::max() if the scenario allows any wait.
    Duration served_within = Duration::max();
    /// The client that acquires every lock at the end (LIVE-4). Zero if there is none.
    sim::ProcessId probe;
    /// True if the network may lose or delay messages, and no event reports that.
    bool lossy = false;
    /// The share of messages that datagram links deliver twice, without any fault.
    Ppm duplicate_requests;  ///< between clients and servers
    Ppm duplicate_messages;  ///< on the link with the highest share
    /// Extra time that bounds allow for messages in flight and for queues.
    Duration slack = milliseconds(500);

    FencingMode fencing = FencingMode::Fenced;
    /// True if grants have fencing tokens. If not, the tokens in events only say in which order
    /// grants were reported.
    bool has_tokens = true;
    /// True if all faults of the plan heal, so that liveness can be demanded.
    bool recoverable = true;
    /// The longest time that delays and syncs allow for one request to a healthy service. Zero if
    /// that is unknown, or if the network is lossy.
    Duration request_time{};
    /// A leader keeps this many compacted entries for servers that are behind.
    std::uint64_t tail_entries = 0;
    /// The time that network and disk need for each entry that a follower lacks.
    Duration entry_time{};
    /// The part of `entry_time` that depends on the number of bytes.
    Duration entry_bytes_time{};
    /// The longest time for a message to another server, its sync, and its reply.
    Duration vote_time{};
    /// The servers that vote at the start. Zero if all servers vote for the whole run.
    events::ServerSet first_voters{};
    std::uint32_t groups = 1;  ///< that share the network; the properties judge one of them
    /// The network counts the messages of all groups together. So each group's checker of COST-4
    /// adds what its group may send, and the last one compares. Null without groups.
    struct IdleAllowance {
        std::uint32_t groups = 0;  ///< that have added their part
        std::uint64_t messages = 0;
    };
    IdleAllowance* idle_allowance = nullptr;
    std::uint64_t large_table =
        4'096;  ///< beyond this many sessions and locks, snapshots are rarer
    /// A leader that cannot commit steps down, and a server that cannot win deposes no leader.
    bool leaders_make_way = true;
    /// Each link between two servers may have heartbeats of its own, also between followers.
    bool link_heartbeats = false;
    /// The longest time until a client learns of its grant, if no message is lost or delayed.
    Duration client_delay{};
    /// The longest time without service beside a healthy majority, whatever the other servers do.
    /// `slack` comes on top. Zero if the service and its clients promise none.
    Duration longest_outage{};
    /// Its owner must pass it the events of all groups. Null if links and disks have no `per_kib`.
    const Transfers* transfers = nullptr;
    bool must_survive = false;      ///< a healthy holder may not lose its lock
    bool no_interruptions = false;  ///< with `must_survive`: nor may any other living holder
    /// A passed deadline only stops the holder's work. A later renewal lets the hold go on.
    bool suspends_holds = false;
    /// The timer resolution: a timer may fire up to this much late. `election_timeout_max` already
    /// includes this delay.
    Duration timer_tick{};
    /// A correct service may need any time for the final answer to a release or an acquire.
    bool may_hide_refusals = false;
    /// False if the events do not show when a holder gives a grant up, or no server reports grants.
    bool judges_ends = true;
    /// A lease may be older than the acquire, because one session holds all locks of a client.
    bool shares_leases = false;
    /// How long network and disks alone can keep a call of a healthy service waiting.
    Duration call_time{};

    /// The longest allowed delay between a timer's due time and the process acting on it.
    Duration timer_delay() const { return prompt + timer_tick; }
    /// The guaranteed width of the range of random election timeouts. Subtracts `timer_tick` twice:
    /// `election_timeout_max` has one tick added already, and the shortest timeout may fire one
    /// tick late.
    Duration timeout_spread() const {
        return election_timeout_max - election_timeout_min - timer_tick * 2;
    }
    /// How long after healing there must be a leader again.
    Duration live1_bound() const { return election_timeout_max * sim::timeouts_to_recover; }

    /// The name of a process, or "#7" if the process is not in the roster.
    std::string name_of(sim::ProcessId id) const;
    /// The name of a lock, or "lock 3".
    std::string name_of(LockId lock) const;
};

}  // namespace lockstep::properties
