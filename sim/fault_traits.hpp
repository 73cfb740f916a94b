#pragma once

#include "sim/fault.hpp"

#include <cstdint>
#include <optional>

/// What the simulator, the harness and the tools must know about each kind of fault.
/// fault_table.cpp has one row for each. Ask a trait, and keep no list of kinds: a list misses the
/// next kind.
namespace lockstep::sim {

/// What a fault does to its target. Kinds with the same effect differ in their timing or extent.
enum class FaultEffect : std::uint8_t {
    Pause,      ///< the process or one of its strands stops, and keeps its memory
    Crash,      ///< the process loses its memory, and is down
    Cut,        ///< no message gets through
    Loss,       ///< a share of the messages is lost
    Delay,      ///< each message takes `amount` longer
    Disorder,   ///< messages arrive twice or out of order
    Mishap,     ///< one message is lost, or the connections are reset once
    ClockRate,  ///< the monotonic clock runs fast, slow or not at all
    WallClock,  ///< the wall clock jumps by `amount`
    SlowDisk,   ///< syncs take longer
    BadDisk,    ///< the disk fails, or loses data
};

/// When a fault keeps its target from working.
enum class Hinders : std::uint8_t {
    Never,
    ByChance,  ///< if `ppm` is large
    ByAmount,  ///< if `amount` is large
    Always,
    ForGood,  ///< also after the fault has ended, because data stays lost
};

/// What a fault waits for after it has found its target.
enum class Awaits : std::uint8_t { Nothing, Message, Sync };

/// What `Fault::amount` means. It names the key in scenario files.
enum class FaultAmount : std::uint8_t { None, Extra, Step, Down };

/// How a swarm draws a kind. A change alters the plans of all seeds; see `plan_epoch`.
struct SwarmShare {
    /// What a scenario must allow the swarm to break.
    enum class Breaks : std::uint8_t { Nothing, Clocks, Disks };

    std::uint32_t runs_ppm;  ///< the share of runs that have this kind
    /// Limits severe faults in a run. Otherwise the service would hardly do any work.
    std::uint64_t at_most;
    Breaks breaks;
};

struct FaultTraits {
    FaultEffect effect;
    Hinders hinders;
    /// False if the fault only makes things slower or less likely. Stories tell such faults last.
    bool decisive;
    Awaits awaits;
    FaultAmount amount;
    /// The kind that a shrinker tries instead. For a kind that hits a group, it hits one member.
    std::optional<FaultKind> milder;
    SwarmShare swarm;
};

const FaultTraits& traits_of(FaultKind kind);

inline FaultEffect effect_of(FaultKind kind) {
    return traits_of(kind).effect;
}

}  // namespace lockstep::sim
