#pragma once

#include "sim/fault.hpp"
#include "sim/network.hpp"
#include "sim/world_events.hpp"

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace lockstep::sim {

class World;

/// Finds the process that has a role at this moment. A service must derive the answer only from its
/// events.
class RoleResolver {
public:
    virtual ~RoleResolver() = default;
    /// Returns std::nullopt if no process has the role.
    virtual std::optional<ProcessId> resolve(std::string_view role) const = 0;
};

/// Counts what happened to the faults of one kind.
struct FaultTally {
    std::uint64_t planned = 0;
    std::uint64_t started = 0;
    std::uint64_t ended = 0;
    std::uint64_t missed = 0;
};

/// Counts what happened to the faults that have a trigger.
struct TriggerTally {
    std::uint64_t waited = 0;  ///< faults that began to wait for their trigger
    std::uint64_t met = 0;     ///< faults whose trigger fired
};

/// Carries out a fault plan in a world.
///
/// A fault starts at its time, or when its trigger fires. The injector then resolves its aim. If no
/// process has the aimed role, the fault waits until a process gets the role. A fault is missed if
/// no process gets the role before the fault ends, or before `heal` if its kind does not last. It
/// is also missed if its list of peers turns out to be empty, or if it should rot a disk without
/// durable data. A drop-message or crash-at-sync fault starts at its message or sync. It is missed
/// if it ends before that, or if `heal` is called before that.
///
/// Faults of all kinds may overlap. Effects of the same kind add up and end with the last of these
/// faults. For example, a process that was crashed twice restarts at the later end.
///
/// Each action is a step of its own. It never runs inside the callback that fired the trigger. The
/// exceptions take hold at the point that is their trigger: a pause or stall, and at `after_check`
/// also a cut, a delay or a loss of messages.
///
/// The injector reports FaultStarted, FaultEnded, FaultMissed, LinkTroubled, DiskTroubled and
/// AssumptionBroken through the world. Events about a fault of a whole group name no process.
/// ProcessStopped, LinkTroubled and other events report what happened to each member. If a fault
/// loses a single message or resets a connection, the link is reported as troubled and as good
/// again at the same instant.
///
/// A frozen pause breaks the assumption clock-runs for the paused kind of process. The assumption
/// clock-rate breaks when the slowest clock's rate divided by the fastest's falls below 1 - bound.
/// Simulated time counts as one of the clocks. The assumption breaks for the kinds of the processes
/// that are out of bounds.
class FaultInjector {
public:
    /// Returns the number of a name in the plan. The injector expects this number in on_event,
    /// on_point, on_message and on_disk. For a message kind, Network::drop_next takes the same
    /// number.
    using Numbers = std::function<std::optional<std::uint32_t>(Trigger::On, std::string_view)>;

    /// The members of each group, by name. Not needed for `servers`, `clients` and `resources`.
    using Groups = std::map<std::string, std::vector<std::string>, std::less<>>;

    /// Add all processes to the world first. Asserts that all names in the plan exist. Also asserts
    /// that faults are aimed at a group if their kind acts on groups, and only then.
    FaultInjector(World& world, FaultPlan plan, Ppm drift_bound, const RoleResolver& roles,
                  const Numbers& numbers, Groups groups = {});
    FaultInjector(const FaultInjector&) = delete;
    FaultInjector& operator=(const FaultInjector&) = delete;

    /// For a world with many clients, whose pairs would cost more than their work. A fault then
    /// reaches a link without a server only when that link is used, and is reported for it then.
    void spare_unused_links();
    /// Lets `chooser` replace the aim of a fault when that is due. If it returns no value, the aim
    /// stays. If it returns zero, the fault is missed.
    using Chooser = std::function<std::optional<ProcessId>(std::size_t fault)>;
    void choose_targets(Chooser chooser) { chooser_ = std::move(chooser); }
    /// Schedules the plan in the world. Call this once, before the run.
    void arm();

    // Call these when something happens, so that triggers can fire. Cheap if no trigger waits for
    // it.
    void on_event(ProcessId process, std::uint32_t kind) {
        if (wanted(Trigger::On::Event, kind)) met(Trigger::On::Event, process, kind);
    }
    void on_point(ProcessId process, std::uint32_t point) {
        if (wanted(Trigger::On::Point, point)) met(Trigger::On::Point, process, point);
    }
    void on_message(ProcessId from, std::uint32_t kind) {
        if (wanted(Trigger::On::Message, kind)) met(Trigger::On::Message, from, kind);
    }
    void on_disk(ProcessId process, std::uint32_t operation) {
        if (wanted(Trigger::On::Disk, operation)) met(Trigger::On::Disk, process, operation);
    }
    // True if any trigger of this plan waits for messages or disk operations. Only then trace them.
    bool wants_messages() const { return wants(Trigger::On::Message); }
    bool wants_disks() const { return wants(Trigger::On::Disk); }
    /// Call this when a process may have got a role. Cheap if no fault waits for a role.
    void roles_changed();

    /// Ends all active faults and counts all faults that have not started as missed. Call this from
    /// the main stack, in a step of its own.
    void heal();
    /// True if no fault is active, no connection is dead, and no failed process still waits for its
    /// restart.
    bool quiet() const;
    /// Returns the time by which all disk syncs that were delayed by faults will have completed.
    SimTime disks_clear_at() const;

    const std::array<FaultTally, fault_kinds>& tally() const { return tally_; }
    /// For each role: how many faults hit the process that had it.
    const std::map<std::string, std::uint64_t>& hits_by_role() const { return hits_by_role_; }
    const TriggerTally& triggers() const { return triggers_; }
    /// Returns the process that the fault hit. Returns std::nullopt if the fault has no target yet,
    /// or if it acts on a group.
    std::optional<ProcessId> target(std::size_t fault) const { return states_[fault].target; }

private:
    enum class Phase : std::uint8_t {
        Coming,
        Armed,  ///< waits for its trigger
        Triggered,
        Seeking,  ///< waits until a process has the role
        Lurking,  ///< waits for its message or sync
        Active,
        Over
    };
    struct State {
        Phase phase = Phase::Coming;
        std::uint32_t seen = 0;  ///< how often the trigger's condition was met
        /// Key of the fault, for the order of its steps and for random draws.
        std::uint64_t order = 0;
        /// Number of the event, point, message kind or disk operation that the trigger waits for.
        std::uint32_t number = 0;
        std::uint32_t message = 0;        ///< kind of message that the fault concerns
        std::optional<ProcessId> met_at;  ///< where the trigger fired
        std::optional<ProcessId> target;
        std::vector<ProcessId> peers;  ///< peers at the start, or the members of the group
        Duration until;                ///< planned end, since the beginning of the run
        // For faults that act more than once.
        std::uint64_t acts = 0;
        bool out = false;             ///< CrashLoop: now down; ClockStrobe: clock now moved
        std::vector<ProcessId> back;  ///< Swizzle: members in the order of their return
        std::vector<ProcessId> off;   ///< Swizzle: members that are cut off now
    };

    bool wanted(Trigger::On on, std::uint32_t number) const {
        const auto& numbers = watched_[static_cast<std::size_t>(on)];
        return number < numbers.size() && numbers[number] > 0;
    }
    bool wants(Trigger::On on) const;
    void met(Trigger::On on, ProcessId process, std::uint32_t number);
    void triggered(std::size_t fault, ProcessId process, bool at_point);
    void watch(std::size_t fault, bool on);
    void start_time(std::size_t fault);
    void stop_waiting(std::size_t fault);
    void seek(std::size_t fault);
    void retry();
    void end_time(std::size_t fault);
    bool try_start(std::size_t fault);
    void start(std::size_t fault);
    bool ends_by_time(std::size_t fault) const;
    bool harmless(std::size_t fault) const;
    void lurk(std::size_t fault);
    void stop_lurking(std::size_t fault);
    void pounce(std::size_t fault);
    void schedule(std::size_t fault, Duration in, void (FaultInjector::*act)(std::size_t));
    void end(std::size_t fault);
    void miss(std::size_t fault);

    std::optional<ProcessId> find(std::string_view name) const;
    std::optional<ProcessId> who(const Aim& aim, const State& state) const;
    std::vector<ProcessId> members(std::string_view group) const;
    std::vector<ProcessId> peers_of(const Fault& fault, ProcessId target) const;
    bool lacks_excluded(const Fault& fault) const;

    void apply(std::size_t fault);
    void undo(std::size_t fault);
    void pause(ProcessId p, ClockMode clock);
    void disk(std::size_t fault, bool on);
    // Links (fault_links.cpp).
    void links(std::size_t fault, bool on);
    void link(std::size_t fault, ProcessId from, ProcessId to, bool on);
    static Network::Trouble trouble_of(const Fault& fault);
    void message_dropped(std::size_t fault, ProcessId from, ProcessId to);
    bool has_checksums(ProcessId from, ProcessId to) const;
    void kill_connection(ProcessId a, ProcessId b);
    void await_new_connection(ProcessId a, ProcessId b);
    void swizzle(std::size_t fault);
    void swizzle_one(std::size_t fault);
    void cut_off(ProcessId p, bool on);
    bool reaches(ProcessId a, ProcessId b) const;
    void catch_up(ProcessId p, ProcessId peer);
    void cut_links(ProcessId p, ProcessId other, bool on);
    void links_with(std::size_t fault, ProcessId peer, bool on);
    Network::Health health_of(ProcessId from, ProcessId to) const;
    void tell_links(ProcessId a, ProcessId b);
    void tell_link(ProcessId from, ProcessId to);
    void tell_link(ProcessId from, ProcessId to, Network::Health health);
    void blip(ProcessId from, ProcessId to);
    void tell_disk(ProcessId p);
    void tell_disk(ProcessId p, bool troubled);
    // Crashes and restarts.
    void crash(ProcessId p, CrashKind how);
    void loop_down(std::size_t fault);
    void loop_up(std::size_t fault);
    // Clocks.
    void strobe(std::size_t fault);
    void drift(ProcessId p, std::int64_t ppm);
    void freeze(ProcessId p, bool on);
    void check_rates();
    void broken(Assumption assumption, ProcessKind kind, ProcessId by);

    /// The combined effects of all active faults on one process.
    struct Load {
        std::int64_t drift_ppm = 0;
        std::uint32_t freezes = 0;
        bool disk_troubled = false;  ///< as last reported
        SimTime disk_clears;         ///< when the syncs that a fault slowed down have completed
        std::vector<std::size_t> on_links;  ///< the faults that last on its links
        std::uint32_t swizzles = 0;         ///< that cut it off now
    };
    struct LinkReport {
        Network::Health told = Network::Health::Good;
        SimTime clears;  ///< when delayed messages have arrived
    };

    World& world_;
    const FaultPlan plan_;
    const Ppm drift_bound_;
    const RoleResolver& roles_;
    std::vector<State> states_;
    const Groups groups_;
    std::vector<Load> loads_;  ///< index: process number - 1
    std::map<std::string, ProcessId, std::less<>> named_;
    std::map<std::pair<ProcessId, ProcessId>, LinkReport> links_;
    bool spares_unused_links_ = false;
    Chooser chooser_;
    /// Number of faults that wait for a trigger. Indices: Trigger::On, number of the event, point,
    /// message kind or disk operation.
    std::array<std::vector<std::uint32_t>, 4> watched_;
    std::set<std::pair<ProcessId, ProcessId>> dead_;  ///< connections that are not replaced yet
    std::size_t active_ = 0;
    std::size_t seeking_ = 0;
    bool retry_due_ = false;
    bool armed_ = false;
    std::array<FaultTally, fault_kinds> tally_{};
    TriggerTally triggers_;
    std::map<std::string, std::uint64_t> hits_by_role_;
    /// The broken assumptions that were reported. Only those of clients name a process.
    std::set<std::tuple<Assumption, ProcessKind, ProcessId>> broken_;
};

}  // namespace lockstep::sim
