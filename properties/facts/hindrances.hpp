#pragma once

#include "properties/facts/node_map.hpp"
#include "properties/facts/property.hpp"
#include "properties/facts/setup.hpp"
#include "sim/world_events.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <utility>
#include <vector>

namespace lockstep::properties {

/// The account of when a process, a disk or a link could work. Every judge of time and progress
/// asks this class, and makes no allowance of its own for what the simulator withholds.
///
/// A *fault* hinders its process, disk or link until all that it has held back is through. Promises
/// of progress begin anew after a fault; see works_since().
///
/// A *hiccup* is a message that the network loses or delays without any fault. Hiccups can be so
/// common that no promise would ever begin. So a hiccup only stops the clock of a time limit, until
/// the message has arrived or could have been repeated; see after().
class Hindrances {
public:
    struct Process {
        bool up = false;  ///< it runs, and has its data
        bool disk_troubled = false;
        bool disk_stalled = false;  ///< implies `disk_troubled`
        std::uint64_t stalled = 0;  ///< one bit for each paused strand; the lowest is for all
        std::uint32_t faults = 0;   ///< that are aimed at the process now
        sim::SimTime changed;       ///< when any of the above last changed

        bool fit() const { return up && !disk_troubled && stalled == 0 && faults == 0; }
        bool stopped() const { return !up || (stalled & 1) != 0; }
    };
    /// What faults do to one direction between two processes.
    struct LinkFaults {
        sim::SimTime since;
        bool cut = false;   ///< no message comes through
        bool slow = false;  ///< some messages may have been delayed for long since `since`
        /// The receiver has become able to answer a server since then. A late copy may then get the
        /// answer that its original never got.
        bool receiver_returned = false;
    };
    using Link = std::pair<sim::ProcessId, sim::ProcessId>;  ///< sender and receiver
    struct Hiccup {
        Link link;
        sim::SimTime at;
        sim::SimTime until;     ///< nothing that is sent after `at` arrives before this time
        sim::SimTime made_up;   ///< by then, the protocol has made up for a usual message
        sim::SimTime at_worst;  ///< and by then for any, such as a vote or the notice of a grant
        bool by_load = false;   ///< see sim::LinkHiccup
        sim::SimTime reach;     ///< the latest `at_worst` of this hiccup and all before it

        bool joins(sim::ProcessId a, sim::ProcessId b) const {
            return link == Link(a, b) || link == Link(b, a);
        }
    };
    /// Chooses the hiccups that can delay what is judged.
    using Concerns = std::function<bool(const Hiccup&)>;
    /// The usual choice. Code that floods a link must not excuse itself by doing so.
    static bool by_chance(const Hiccup& hiccup) { return !hiccup.by_load; }

    /// Reads the roster and the timeouts, and Setup::lossy.
    explicit Hindrances(const Setup& setup);

    void on(const Stamp& stamp, const sim::WorldEvent& event);
    /// The process runs, but cannot use its data. So it does nothing until it starts again.
    void on_useless(const Stamp& stamp);

    // Faults.

    const Process& process(sim::ProcessId id) { return processes_[id]; }
    /// Returns null if no fault affects this direction.
    const LinkFaults* link_fault(sim::ProcessId from, sim::ProcessId to) const {
        const auto found = link_faults_.find({from, to});
        return found != link_faults_.end() ? &found->second : nullptr;
    }
    bool any_link_troubled() const { return !link_faults_.empty(); }
    /// Since when no fault has hindered the process or its disk. SimTime::never() if one does now.
    sim::SimTime works_since(sim::ProcessId id);
    /// The same for both directions between two processes.
    sim::SimTime works_since(sim::ProcessId a, sim::ProcessId b) const;
    /// True if any fault is active, or still holds back a message or a sync.
    bool any_fault() const { return faults_ > 0 || faulty_disks_ > 0 || !link_faults_.empty(); }

    // Hiccups.

    /// Returns when `span` has passed since `from`, without the time that hiccups cost. Later
    /// hiccups can only move the result further away.
    sim::SimTime after(sim::SimTime from, Duration span, const Concerns& which = by_chance) const;
    /// Returns the time between these two that hiccups have cost. A limit that has no room for one
    /// lost message of the worst kind passes &Hiccup::at_worst.
    Duration withheld(sim::SimTime from, sim::SimTime to, const Concerns& which = by_chance,
                      sim::SimTime Hiccup::* end_of = &Hiccup::made_up) const;
    /// True if a hiccup may have cost any time since then.
    bool hiccuped_since(sim::SimTime time, const Concerns& which = by_chance) const;
    /// Returns the hiccups that may still matter at this time, and all that began after them.
    std::span<const Hiccup> hiccups_since(sim::SimTime time) const;
    /// When the last message that any hiccup has delayed arrives. It may be in the future.
    sim::SimTime delayed_until() const { return delayed_until_; }

private:
    void on_link(const Stamp& stamp, const sim::LinkTroubled& event);
    void returned(const Link& link);
    void on_hiccup(const Stamp& stamp, const sim::LinkHiccup& event);
    Process& change(const Stamp& stamp);

    std::vector<sim::ProcessId> servers_;
    Duration heartbeat_;
    Duration shortest_timeout_;
    Duration election_;  ///< the longest timeout, on the slowest clock
    Duration retry_every_;
    Duration renew_every_;
    bool hiccups_unknown_;

    NodeMap<sim::ProcessId, Process> processes_;
    std::map<Link, LinkFaults> link_faults_;
    std::map<Link, sim::SimTime> recovered_;  ///< when each link's last trouble ended
    std::uint32_t faults_ = 0;
    std::uint32_t faulty_disks_ = 0;
    std::vector<Hiccup> hiccups_;  ///< in the order of `at`
    sim::SimTime delayed_until_;
};

/// Adds a duration to a time. Returns SimTime::never() instead of overflowing.
inline sim::SimTime later(sim::SimTime t, Duration d) {
    return d.ns > INT64_MAX - t.ns ? sim::SimTime::never() : t + d;
}

}  // namespace lockstep::properties
