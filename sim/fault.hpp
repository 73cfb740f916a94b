#pragma once

#include "sim/types.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// The faults of a run, as data. A plan is fixed before the run starts. Some aims, such as "the
/// leader", are resolved to a process only during the run (see FaultInjector).
namespace lockstep::sim {

enum class FaultKind : std::uint8_t {
    Pause,        ///< the whole process stops
    StallFiber,   ///< one strand of the process stops; the rest continues
    Cut,          ///< links to the peers are cut
    Loss,         ///< more messages to and from the peers are lost
    Delay,        ///< messages to and from the peers take longer
    Duplicate,    ///< more messages arrive twice
    Reorder,      ///< more messages are overtaken by later ones
    ClockDrift,   ///< the monotonic clock and the wall clock run fast or slow
    ClockStep,    ///< the wall clock jumps, and jumps back at the end
    ClockFreeze,  ///< the monotonic clock stops while the process runs
    CrashKill,    ///< killed: the page cache survives; restarts at the end
    CrashPower,   ///< power is lost: unsynced data may be lost; restarts at the end
    DiskStall,    ///< syncs do not complete
    DropMessage,  ///< the next message of one kind is lost
    BlackHole,    ///< messages to and from the peers vanish; neither end learns of it
    Reset,        ///< the connections with the peers are reset; both ends learn of it
    Swizzle,      ///< the members of a group are cut off one by one and return in another order
    ClockStrobe,  ///< the wall clock jumps forward or back every `period`
    DiskSlow,     ///< each sync takes `amount` longer
    DiskError,    ///< syncs fail; unsynced data may be lost
    DiskFull,     ///< appends fail
    DiskRot,      ///< one synced byte changes; this breaks disk-honest
    DiskLies,     ///< syncs succeed without effect; a power loss then breaks disk-honest
    CrashAtSync,  ///< power is lost at the `count`-th sync from then on; restarts at the end
    CrashLoop,    ///< killed every `period`, down for `amount` each time
    RestartAll,   ///< a whole group loses power at once; restarts at the end
    ZoneLoss,     ///< one zone loses power; restarts at the end
    /// The open connections with the peers die, and neither end learns of it. New ones work.
    DeadConnection,
    /// One bit changes in the next frame of each connection that has checksums.
    DamageFrame,
};
inline constexpr std::size_t fault_kinds = 29;

/// Returns the name in scenarios and output: `pause`, `stall-fiber`, ...
std::string_view to_string(FaultKind kind);
/// Returns one line for people that says what the fault does.
std::string_view meaning(FaultKind kind);
std::optional<FaultKind> fault_kind(std::string_view name);

/// The aim of a zone-loss that hits the zone in which the leader is when the fault starts.
inline constexpr std::string_view zone_of_leader = "zone-of-leader";

/// The place of the point `before-write`, for faults of links. Here, such a fault begins before the
/// worker sends its write. At all other points, the worker first finishes its step.
inline constexpr std::string_view after_check = "after-check";

/// The process or group that a fault or a trigger refers to.
struct Aim {
    enum class By : std::uint8_t {
        Process,  ///< the process of this name
        Role,     ///< the process that has the role when the fault starts
        Trigger,  ///< the process at which the trigger of the fault fired
        /// All members of a group: `servers`, `clients`, `resources`, `zone-1`, ... In a run, only
        /// faults that act on a whole group have this aim. For other kinds, the scenario is
        /// resolved to one fault for each member.
        Group,
        Several,  ///< a list such as `n1,worker-a`; only in scenarios, not in runs
    };
    By by = By::Process;
    std::string name;  ///< of the process, role or group, or the list; empty for Trigger

    bool operator==(const Aim&) const = default;
};

/// Returns the name, such as `worker-a` or `leader`, or `trigger`.
std::string to_string(const Aim& aim);

/// An event that starts the fault. The fault starts when the event happens for the `nth` time,
/// counted from the fault's `start`.
struct Trigger {
    enum class On : std::uint8_t { Event, Point, Message, Disk };
    On on = On::Event;
    std::string what;  ///< name of the event kind, point, message kind or disk operation
    /// If set, only events at this process count. For messages, this is the sender.
    std::optional<Aim> where;
    std::uint32_t nth = 1;
    /// After waiting for this long, the fault starts without its trigger. Zero: it never does.
    Duration within{};

    bool operator==(const Trigger&) const = default;
};

/// Seen from the aimed process: Out is from this process to its peers.
enum class Direction : std::uint8_t { Both, Out, In };

/// One fault of a plan. Each kind reads only some of the fields (see FaultFields). The others keep
/// their defaults.
struct Fault {
    FaultKind kind = FaultKind::Pause;
    Aim aim;
    /// The other ends of the affected links: names of processes, roles, or the groups `servers`,
    /// `clients`, `resources` and `others`. `!name` excludes a name. Empty means `others`. The
    /// aimed process is never its own peer.
    std::vector<std::string> peers;
    Direction direction = Direction::Both;
    std::optional<Trigger> trigger;
    /// Time since the beginning of the run. A fault with a trigger cannot start earlier.
    Duration start;
    /// Counted from the start. If no process has the aimed role yet, the fault waits until a
    /// process gets the role, or until this time is over.
    Duration duration;
    ClockMode clock = ClockMode::Runs;  ///< only for Pause
    /// ClockDrift: change of the rate, with a sign. Loss, Duplicate, Reorder: additional chance. In
    /// parts per million.
    std::int64_t ppm = 0;
    /// ClockStep, ClockStrobe: the jump, with a sign. Delay, DiskSlow: added to each message or
    /// sync. CrashLoop: how long the process is down each time.
    Duration amount;
    std::uint32_t strand = 1;  ///< StallFiber: 0 is the callbacks, k is the k-th fiber
    /// DropMessage: the kind of message to lose. Loss, Delay, Duplicate, Reorder: affects only
    /// messages of this kind, or all if empty.
    std::string message;
    Duration period;          ///< ClockStrobe, CrashLoop: time between jumps or crashes
    std::uint32_t count = 1;  ///< CrashAtSync: number of the sync
    /// The scenario accepts that it never fires, or changes nothing. No run reads this.
    bool may_be_harmless = false;
    /// The scenario calls it a "failover", so another server must take over. No run reads this.
    bool is_failover = false;
    /// How often it happens in production, such as "4/day". No run reads this.
    std::string frequency = {};

    /// Returns one line for people, such as `pause of worker-a for 15s`. Do not reword these texts:
    /// FaultInjector derives random numbers from them, so runs would change.
    std::string label() const;
    bool operator==(const Fault&) const = default;
};

using FaultPlan = std::vector<Fault>;

using SpanWords = std::string (*)(Duration);
/// Like Fault::label(), but formats each duration with the function `words`.
std::string label_with(const Fault& fault, SpanWords words);

/// The fields that a kind of fault reads. Used to check a plan and to write it down.
struct FaultFields {
    bool peers = false;
    bool clock = false;
    bool ppm = false;
    bool amount = false;
    bool strand = false;
    bool message = false;
    bool message_optional = false;
    bool period = false;
    bool count = false;
    bool group = false;  ///< must be aimed at a group; other kinds must not
    bool lasts = true;   ///< false: the fault is over as soon as it has started
};
FaultFields fields_of(FaultKind kind);

/// Returns the exact duration in the format of scenario files: `15s`, `250ms`, `1500us`.
std::string to_string(Duration d);

}  // namespace lockstep::sim
