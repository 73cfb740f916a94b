#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"
#include "core/resource/store.hpp"
#include "sim/fault.hpp"

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

/// A scenario describes a test: cluster, lease settings, workload, faults and expectations. On
/// disk, it is a TOML file (docs/scenario-reference.md). A scenario and a seed together determine a
/// run completely.
namespace lockstep::scenario {

/// A range from which each seed draws a duration. Both ends are included. If they are equal, this
/// is a plain duration.
struct DurationRange {
    Duration min;
    Duration max;
    bool operator==(const DurationRange&) const = default;
};

/// A range from which each seed draws a whole number. Both ends are included.
struct CountRange {
    std::uint64_t min = 0;
    std::uint64_t max = 0;
    bool operator==(const CountRange&) const = default;
};

using Fencing = resource::Fencing;
enum class LinkChoice : std::uint8_t { Datagram, Ordered, Drawn };
enum class Switch : std::uint8_t { Off, On, Drawn };
enum class WorkloadKind : std::uint8_t {
    Counter,
    Election,
    Append,
    Cron,
    Payments,
    ManyLocks,
    Herd,
    Drain,
};
/// What the application of every worker does wrong. For what it does then, see
/// docs/scenario-reference.md.
enum class Mistake : std::uint8_t {
    None,                   ///< it checks its deadline before each write
    NeverChecks,            ///< it writes without checking whether it still holds the lock
    StopsWhenDisconnected,  ///< it takes a broken connection to the lock service for a lost lock
    ReusesState,            ///< it relies on what it read or wrote under an earlier grant
    ReleasesEarly,          ///< it releases the lock before its work has finished
};
/// What a lock guards. Store: a store that can check fencing tokens (core/resource/store.hpp).
/// Endpoint: a service that recognises repeated calls by their idempotency keys. Row: a database
/// row that is updated only if its version has not changed. Mailer: a service at which each call
/// takes effect, so that a repeated call does harm.
enum class ResourceKind : std::uint8_t { Store, Endpoint, Row, Mailer };
/// Recoverable: all faults end, a quiet period follows, and liveness is checked at its end.
/// Unlimited: the run ends together with its faults, and only safety is checked.
enum class Budget : std::uint8_t { Recoverable, Unlimited };

struct Cluster {
    std::uint32_t servers = 3;
    std::uint32_t clients = 2;
    std::uint32_t locks = 1;     ///< each guards one resource, up to limits::resources
    std::uint32_t sessions = 1;  ///< per client; each session has its own worker
    /// Clients that come in addition to `clients` and behave badly. They request locks, cancel
    /// requests and close sessions at any moment, and send messages twice.
    std::uint32_t rude_clients = 0;
    std::uint32_t zones = 0;  ///< the servers are assigned to them in turn; 0: no zones
    /// Timers expire at the next multiple of this time, as in operating systems. 0: exactly on
    /// time.
    Duration timer_resolution{};
    /// Each process of the service `raft` draws its own limits and thresholds at each start.
    bool mixed_settings = false;
    std::uint32_t shards = 1;      ///< independent Raft groups
    std::uint32_t group_size = 0;  ///< the first voters of each group; 0: all servers
    std::uint32_t spares = 0;  ///< further servers; there is one for each add and replace anyway
    /// The processor time that a server needs for each message that it receives or sends.
    Duration message_cost{};
    /// Terms, counters and milliseconds of uptime begin just below this number
    /// (scenarios/plan/age.hpp).
    std::uint64_t age = 0;
    bool operator==(const Cluster&) const = default;
};

struct Lease {
    DurationRange ttl{seconds(12), seconds(12)};
    std::optional<Duration> renew_every;  ///< if absent: a third of the TTL
    Ppm drift_bound{10'000};
    Duration margin = milliseconds(50);
    /// How often the leader writes the remaining TTLs into the log. If absent: never.
    std::optional<Duration> checkpoint_every;
    /// How long nobody gets a lock after its holder's lease expired. If absent: no delay.
    std::optional<Duration> lock_delay;
    std::optional<Duration> hold_max;  ///< longest time for one grant; if absent: no limit
    bool operator==(const Lease&) const = default;
};

/// Each server draws its election timeouts from [min, max]. Each seed draws min and max.
struct RaftSettings {
    DurationRange election_min{seconds(1), seconds(1)};
    DurationRange election_max{seconds(2), seconds(2)};
    Duration heartbeat = milliseconds(100);
    CountRange snapshot_every{2'000, 2'000};  ///< log entries between snapshots
    std::uint64_t append_entries = 64;        ///< maximum in one append message
    std::uint64_t inflight_appends = 16;      ///< unanswered append messages to one server
    std::uint64_t tail_entries = 10'000;  ///< kept after a snapshot, for servers that are behind
    std::uint64_t snapshot_piece = 1'048'576;  ///< most bytes of a snapshot in one message
    std::uint64_t large_table =
        4'096;  ///< beyond this many sessions and locks, snapshots are rarer
    bool operator==(const RaftSettings&) const = default;
};

/// A server refuses requests beyond these limits (core/lock/table.hpp, core/server/server.hpp).
struct ServerLimits {
    std::uint64_t sessions = 10'000;
    std::uint64_t locks_per_session = 1'000;     ///< locks held and waited for
    std::uint64_t requests_per_session = 1'000;  ///< answers kept for one session
    std::uint64_t waiters = 10'000;              ///< per lock
    std::uint64_t pending = 4'096;               ///< requests that the leader has not answered yet
    std::uint64_t ended_nonces = 32;             ///< ended sessions remembered for each client
    std::uint64_t idle_clients = 1'000;          ///< clients without a session that are remembered
    bool operator==(const ServerLimits&) const = default;
};

struct Resource {
    ResourceKind kind = ResourceKind::Store;
    Fencing fencing = Fencing::Fenced;
    bool operator==(const Resource&) const = default;
};

struct NetworkSettings {
    LinkChoice server_links = LinkChoice::Ordered;            ///< between servers
    LinkChoice client_links = LinkChoice::Ordered;            ///< all other links
    DurationRange delay{microseconds(200), milliseconds(2)};  ///< per message, uniform
    Ppm tail_chance{0};  ///< share of messages that are delayed further
    Duration tail;       ///< mean of this further delay (exponential distribution)
    Ppm loss{0};
    Ppm duplicate{0};
    Ppm reorder{0};
    Duration connection_timeout = seconds(5);
    Duration per_kib{};  ///< a link needs this time for 1,024 bytes; further messages wait
    bool operator==(const NetworkSettings&) const = default;
};

struct DiskSettings {
    DurationRange sync{microseconds(200), milliseconds(2)};  ///< per sync, uniform
    Duration per_kib{};  ///< added to a sync for each 1,024 bytes that it writes
    bool operator==(const DiskSettings&) const = default;
};

/// What the workers do. In each turn, a worker takes a lock and uses the resource that it guards.
///
/// * counter: acquire, read, hold, write the value plus one, release, think.
/// * election: acquire and keep the lock. Write every `period` while holding it.
/// * append: like counter, but with `writes` writes in each turn, each based on the one before.
/// * cron: at each tick (every `period`), one worker runs the job under the lock. The tick is the
///   idempotency key.
/// * payments: each turn is a payment with an idempotency key. It is repeated until its outcome is
///   known.
/// * many_locks: each turn takes one random lock, or two in the order of their numbers.
/// * herd: all workers ask for one lock at the same time (every `period`) and hold it briefly.
/// * drain: like counter, but a worker is asked to stop every `stop_every`. If it holds the lock
///   then, it releases the lock at once and goes on working for `drain`.
struct Workload {
    WorkloadKind kind = WorkloadKind::Counter;
    DurationRange think{milliseconds(500), seconds(2)};  ///< drawn for each turn
    /// Between read and write, drawn for each turn.
    DurationRange hold{milliseconds(100), milliseconds(500)};
    Duration wait_max = Duration::max();  ///< longest wait for a lock; Duration::max(): no limit
    Mistake mistake = Mistake::None;
    /// How long a worker waits for the answer of a resource. If absent: the TTL.
    std::optional<Duration> request_timeout;
    /// A longer wait for a lock violates LIVE-5. If absent: any wait is allowed.
    std::optional<Duration> served_within;
    Duration period = seconds(1);       ///< election: between writes; cron, herd: between ticks
    std::uint32_t writes = 3;           ///< append: writes per turn
    Duration drain = seconds(3);        ///< drain: how long a worker continues after the release
    Duration stop_every = seconds(10);  ///< drain: how often each worker is asked to stop
    /// The name of a user's worker, which runs in place of `kind`. Empty: none.
    std::string worker{};
    std::uint32_t locks_at_once = 0;  ///< many_locks: locks of one turn; 0: one or two
    bool must_survive = false;        ///< a healthy holder that loses its lock violates LIVE-5
    /// A longer time without work violates LIVE-5. If absent: any time is allowed.
    std::optional<Duration> work_within = {};
    bool no_interruptions = false;  ///< like `must_survive`, but also for a paused holder

    bool protects_holders() const { return must_survive || no_interruptions; }
    bool operator==(const Workload&) const = default;
};

struct RunSettings {
    Duration faults_for = seconds(60);  ///< all faults begin and end within this time
    /// The quiet period after that. If absent: as long as the liveness checks need.
    std::optional<Duration> quiet;
    Duration slack = seconds(1);  ///< added to every time limit that is checked
    Budget budget = Budget::Recoverable;
    Switch wire_codec = Switch::Off;  ///< whether messages are encoded and decoded on their way
    bool audits = false;              ///< whether properties/audit checks each step of the core
    /// A listed fault without a trigger starts exactly at its time. Otherwise each seed chooses a
    /// place in the turn of the worker that it hits (scenarios/plan/injections.hpp). Always true in
    /// repros.
    bool exact_times = false;
    bool operator==(const RunSettings&) const = default;
};

/// Faults drawn from the seed, in addition to the listed ones.
struct Swarm {
    std::vector<sim::FaultKind> kinds;  ///< empty: all
    /// Some seeds may freeze clocks. This breaks the assumptions clock-rate and clock-runs, so
    /// properties that need them are excused.
    bool break_clocks = false;
    /// Some seeds have disks that rot or lie. This breaks the assumption disk-honest.
    bool break_disks = false;
    /// Also draws faults that belong together (sim/swarm_patterns.hpp). [draw] then leaves out
    /// combinations of times in which no service could work.
    bool patterns = false;
    std::uint32_t operations = 0;  ///< each seed draws from one to this many
    bool operator==(const Swarm&) const = default;
};

enum class OperationKind : std::uint8_t { Add, Remove, Replace, Transfer };

/// Something that an operator does to the service `raft`. It begins when its time has come and all
/// earlier operations are over.
struct Operation {
    OperationKind kind = OperationKind::Add;
    /// The server to remove or replace, or the next leader: its name, `leader` or `follower`.
    /// Replace also takes `servers`, for each in turn.
    std::string aim{};
    Duration at{};
    std::uint32_t group = 0;     ///< whose leader is meant, or is to change
    bool learner = false;        ///< add: the new server is not promoted
    bool disk_lost = false;      ///< replace: first the server loses all its files
    bool keeps_running = false;  ///< remove, replace: nobody stops the removed server
    bool overlaps = false;       ///< it does not wait for the end of earlier operations
    bool operator==(const Operation&) const = default;
};

/// A property that this scenario is meant to violate, or to exercise and keep.
struct Expectation {
    std::string violated;  ///< the property's id
    /// The violation is expected only if this key of the scenario has this value. If both are
    /// empty, it is always expected.
    std::string when_key;
    std::string when_value;
    std::string held{};  ///< the property's id, in place of `violated`

    const char* key() const { return held.empty() ? "violated" : "held"; }
    const std::string& property() const { return held.empty() ? violated : held; }
    bool operator==(const Expectation&) const = default;
};

/// A key for which each seed takes one of the values (scenarios/format/choices.hpp). A value may be
/// a range.
struct Choice {
    std::string key;
    std::vector<std::string> values;
    bool operator==(const Choice&) const = default;
};

/// The table [repro]: how this scenario failed when the table was written. It does not affect runs.
struct ReproNote {
    std::uint64_t seed = 1;
    std::uint64_t plan_epoch = 0;
    std::string fingerprint;  ///< such as "BELIEF-1/..."
    std::string digest;       ///< sixteen hex digits
    /// Hash of all other values of the scenario, to detect edits. Sixteen hex digits.
    std::string content;
    /// Hash of the program that computed the digest. Sixteen hex digits.
    std::string build;
    std::string version;  ///< version of the program that wrote the table
    /// The run that was shrunk: the name or path of its scenario, its --set and its seed. The
    /// first is empty if that is unknown.
    std::string original{};
    std::string original_sets{};  ///< one KEY=VALUE on each line
    std::uint64_t original_seed = 0;
    bool operator==(const ReproNote&) const = default;
};

struct Scenario {
    std::string name;
    std::string story;  ///< the comment at the top of the file
    std::string service = "raft";
    /// Settings of a service other than `raft`: names and values as text.
    std::vector<std::pair<std::string, std::string>> service_settings;
    Cluster cluster;
    Lease lease;
    RaftSettings raft;
    ServerLimits limits;
    Resource resource;
    NetworkSettings network;
    DiskSettings disk;
    Workload workload;
    RunSettings run;
    sim::FaultPlan faults;
    std::optional<Swarm> swarm;
    std::vector<Choice> draws;
    std::vector<Expectation> expect;
    std::vector<std::string> required_marks;
    /// For each property: the smallest share of runs that must exercise and judge it.
    std::vector<std::pair<std::string, Ppm>> minimum_share;
    /// One sentence for each mark or share that --set has made impossible, with the reason. These
    /// marks and shares are not required any more. Not stored in files.
    std::vector<std::string> not_required;
    std::optional<ReproNote> repro;
    std::vector<Operation> operations{};
    /// One sentence for each outdated value in the scenario's file. Not stored in files.
    std::vector<std::string> warnings{};

    bool operator==(const Scenario&) const = default;
};

/// Upper limits for the sizes in a scenario. Larger runs would take too long.
namespace limits {
inline constexpr std::uint32_t servers = 9;       ///< in one group, at first
inline constexpr std::uint32_t all_servers = 63;  ///< of all groups, with spares
inline constexpr std::uint32_t spares = 20;
inline constexpr std::uint32_t shards = 64;
inline constexpr std::size_t operations = 200;
inline constexpr std::uint32_t clients = 26;  ///< named by letters; more are a fleet
inline constexpr std::uint32_t fleet = 2'000;
inline constexpr std::uint32_t workers = 5'200;  ///< of all clients together
inline constexpr std::uint32_t locks = 100'000;
inline constexpr std::uint32_t resources = 256;  ///< further locks guard nothing
inline constexpr std::uint32_t sessions = 200;   ///< per client
inline constexpr std::uint32_t zones = 9;
inline constexpr std::uint64_t age = 1'000'000'000'000'000;  ///< tokens must stay below 2^53
inline constexpr std::size_t faults = 1'000;
inline constexpr Duration longest = seconds(7 * 24 * 3600);
}  // namespace limits

/// Places in the workloads' programs at which a fault can be aimed. The number of a point is its
/// position in this list. Every workload passes all points in each turn. The election workload
/// passes `before-write` and `after-write` at each of its periodic writes.
inline constexpr std::array<const char*, 6> point_names{"before-acquire", "after-grant",
                                                        "before-read",    "before-write",
                                                        "after-write",    "before-release"};
/// Returns the number of the point with this name, or std::nullopt if there is none.
std::optional<std::uint32_t> point_number(std::string_view name);

/// Names of processes and locks, in the order in which the processes are added to the world.
/// Servers, with the spares last: n1, n2, ... Clients: worker-a to worker-z, worker-27, ...
/// Resources: `store`, `endpoint` or `row`, depending on their kind. Locks: `job`. With several
/// locks, resources and locks are numbered: store-1, store-2, ... and job-1, job-2, ...
std::vector<std::string> server_names(const Scenario& scenario);
std::vector<std::string> client_names(const Scenario& scenario);
bool is_client(const Scenario& scenario, std::string_view name);
std::vector<std::string> rude_names(const Scenario& scenario);  ///< rude-a, rude-b, ...
std::vector<std::string> resource_names(const Scenario& scenario);
std::vector<std::string> lock_names(const Scenario& scenario);

/// Groups at which a fault can be aimed if its kind acts on groups. With zones, also `zone-1`, ...
inline constexpr std::array<const char*, 3> group_names{"servers", "clients", "resources"};
/// Returns the servers of each zone. They are spread over the zones in turn.
std::vector<std::vector<std::string>> zone_members(const Scenario& scenario);

/// Roles that a fault can be aimed at.
inline constexpr std::array<const char*, 4> role_names{"leader", "holder", "next-waiter",
                                                       "follower"};
/// The roles at which drawn faults are aimed. Do not add a role here, because every seed would then
/// draw other faults.
inline constexpr std::array<const char*, 3> drawn_roles{"leader", "holder", "next-waiter"};
/// Aims that the seed turns into the name of one process before the run.
inline constexpr std::array<const char*, 4> drawn_aims{"any-server", "any-client", "any-resource",
                                                       "each-client"};
/// Kinds of messages at which a fault can be aimed, grouped by sender and receiver.
inline constexpr std::array<const char*, 6> raft_messages{
    "vote-request", "vote-reply", "append", "append-reply", "snapshot", "snapshot-reply"};
inline constexpr std::array<const char*, 9> client_requests{
    "open", "keep-alive", "close", "acquire", "cancel", "release", "write", "read", "call"};
/// Disk operations that can trigger a fault. The trigger fires when the operation has completed.
inline constexpr std::array<const char*, 5> disk_operations{"append", "sync", "rename", "sync-dir",
                                                            "truncate"};
inline constexpr std::array<const char*, 11> client_replies{
    "not-leader",    "open-reply",   "keep-alive-reply", "close-reply",
    "acquire-reply", "cancel-reply", "release-reply",    "write-reply",
    "read-reply",    "busy",         "call-reply"};
/// Returns all kinds of messages: those between servers, then requests, then replies.
std::vector<std::string> message_names();

/// Returns the shortest quiet period that is long enough for all liveness checks, whatever a seed
/// draws. It is the sum of LIVE-1's bound (10 election timeouts), TTL / (1 - drift bound), a
/// renewal interval, the longest wait for a lock (if it is limited), the lock delay and the slack.
Duration shortest_quiet(const Scenario& scenario);

/// An error that `check` has found in a scenario. `key` names the wrong value, such as
/// `cluster.servers` or `fault[2].aim`. `parse_scenario` finds the line in the file by this key.
struct Objection {
    std::string key;
    std::string message;  ///< what was found and what was expected

    /// As for Error.
    operator std::expected<void, Objection>() const {  // NOLINT(google-explicit-constructor)
        return std::unexpected(*this);
    }
};
using Checked = std::expected<void, Objection>;
Checked check(const Scenario& scenario);

}  // namespace lockstep::scenario
