#pragma once

#include "sim/types.hpp"

#include <cstdint>
#include <type_traits>
#include <variant>

/// Events that the simulator itself reports. The stamp of the record names the process. `visit`
/// names the fields, as in core/events.
namespace lockstep::sim {

struct ProcessStarted {
    static constexpr const char* name = "process-started";
    std::uint32_t life;  ///< counts the starts of the process, from 1
    void visit(auto&& f) const { f("life", life); }
};
struct ProcessStopped {
    static constexpr const char* name = "process-stopped";
    CrashKind how;
    void visit(auto&& f) const { f("how", how); }
};
/// `strand` is 0 for the whole process. Otherwise it is 1 + the strand's number; the callbacks are
/// strand 0.
struct Paused {
    static constexpr const char* name = "paused";
    ClockMode clock;
    std::uint32_t strand;
    void visit(auto&& f) const {
        f("clock", clock);
        f("strand", strand);
    }
};
struct Resumed {
    static constexpr const char* name = "resumed";
    std::uint32_t strand;
    void visit(auto&& f) const { f("strand", strand); }
};
/// The process's monotonic clock has reached a watched deadline. The event comes at exactly that
/// simulated time, even if the process is paused.
struct DeadlinePassed {
    static constexpr const char* name = "deadline-passed";
    std::uint64_t key;
    void visit(auto&& f) const { f("key", key); }
};
struct LinkWasReset {
    static constexpr const char* name = "link-reset";
    ProcessId peer;
    void visit(auto&& f) const { f("peer", peer); }
};
/// `fault` is the position in the plan. The stamp names the process that the fault hits.
struct FaultStarted {
    static constexpr const char* name = "fault-started";
    std::uint32_t fault;
    void visit(auto&& f) const { f("fault", fault); }
};
struct FaultEnded {
    static constexpr const char* name = "fault-ended";
    std::uint32_t fault;
    void visit(auto&& f) const { f("fault", fault); }
};
/// The fault did not start, for example because no process had the aimed role before the fault's
/// end.
struct FaultMissed {
    static constexpr const char* name = "fault-missed";
    std::uint32_t fault;
    void visit(auto&& f) const { f("fault", fault); }
};
enum class Assumption : std::uint8_t {
    DiskHonest,
    ClockRate,
    ClockRuns,
    MajorityLives,
    WritesArriveInLease
};
/// From now on, the assumption does not hold for processes of this kind.
struct AssumptionBroken {
    static constexpr const char* name = "assumption-broken";
    Assumption assumption;
    ProcessKind kind;
    void visit(auto&& f) const {
        f("assumption", assumption);
        f("kind", kind);
    }
};
/// All faults have ended, all processes are up, clock rates are normal, and messages that a fault
/// held up have arrived. The quiet period begins.
struct Healed {
    static constexpr const char* name = "healed";
    void visit(auto&&) const {}
};
/// The workload was told to stop. It still releases the locks that it holds.
struct Stopping {
    static constexpr const char* name = "stopping";
    void visit(auto&&) const {}
};

/// `on`: a fault now cuts the link from the process to the peer, or loses, delays or reorders its
/// messages. Otherwise the fault has ended. Overlapping faults are reported as one.
struct LinkTroubled {
    static constexpr const char* name = "link-troubled";
    ProcessId peer;
    bool on;
    bool cut;  ///< no message gets through
    void visit(auto&& f) const {
        f("peer", peer);
        f("on", on);
        f("cut", cut);
    }
};
/// A message to the peer is lost or late, although no fault affects the link.
struct LinkHiccup {
    static constexpr const char* name = "link-hiccup";
    /// A message counts as late if it takes this much longer than the longest usual delay.
    static constexpr Duration noticeable = milliseconds(50);
    ProcessId peer;
    Duration lasts;  ///< later messages have to wait this long, too; zero on datagram links
    /// It is late only because the link needs time for the bytes that the process has sent.
    bool by_load = false;
    void visit(auto&& f) const {
        f("peer", peer);
        f("lasts", lasts);
        if (by_load) f("by_load", by_load);
    }
};
/// A fault of the process's disk has begun (`on`) or is over.
struct DiskTroubled {
    static constexpr const char* name = "disk-troubled";
    bool on;
    void visit(auto&& f) const { f("on", on); }
};
/// The process's disk has stopped completing syncs (`on`), or completes them again.
struct DiskStalled {
    static constexpr const char* name = "disk-stalled";
    bool on;
    void visit(auto&& f) const { f("on", on); }
};
/// How many messages all processes have sent since the run began. Reported twice, a second apart,
/// after the workers have stopped. The messages that are sent between these reports are background
/// traffic: no client has asked for them.
struct MessagesCounted {
    static constexpr const char* name = "messages-counted";
    std::uint64_t sent;
    std::uint64_t in_flight;  ///< including duplicates
    void visit(auto&& f) const {
        f("sent", sent);
        f("in_flight", in_flight);
    }
};
/// All workers have stopped, or have had time to stop. Now a new client asks for every lock.
struct Probing {
    static constexpr const char* name = "probing";
    void visit(auto&&) const {}
};

using WorldEvent =
    std::variant<ProcessStarted, ProcessStopped, Paused, Resumed, DeadlinePassed, LinkWasReset,
                 FaultStarted, FaultEnded, FaultMissed, AssumptionBroken, Healed, Stopping,
                 LinkTroubled, DiskTroubled, Probing, DiskStalled, MessagesCounted, LinkHiccup>;
static_assert(std::is_trivially_copyable_v<WorldEvent>);

}  // namespace lockstep::sim
