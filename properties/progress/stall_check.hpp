#pragma once

#include "core/base/flat_map.hpp"
#include "core/events/event.hpp"
#include "properties/facts/hindrances.hpp"
#include "properties/facts/ledger.hpp"
#include "properties/progress/workers.hpp"
#include "sim/world_events.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind work_stalls{Live4, "work-stalls"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// The kind `work-stalls` of LIVE-4: the service is healthy and workers ask for locks, but no
/// worker does any work for a long time. This can happen although each single answer is true.
///
/// A *gap* is a time without work in which no fault is active, each group keeps its leader, and no
/// rude client holds a lock. A gap ends with work, or with an event that could excuse its absence.
class StallCheck {
public:
    struct Terms {
        /// False for other services than Lockstep's own, and for settings that can prevent all
        /// work.
        bool applies = false;
        Duration limit;      ///< for a gap, without what holds and hiccups explain
        Duration dead_hold;  ///< for how long a dead holder may block its lock (LIVE-3)
        std::uint32_t groups = 1;
    };

    StallCheck(Terms terms, Workers workers, Hindrances hindrances);

    bool applies() const { return terms_.applies; }

    /// Call this before the first event. The check records only its first stall.
    void write_to(Ledger& ledger) {
        page_ = &ledger.open({.assumes_nothing = true, .comes_last = true});
    }
    void on(const GroupStamp& stamp, const events::Event& event);
    void on(const GroupStamp& stamp, const sim::WorldEvent& event);

private:
    using Session = std::pair<std::uint32_t, SessionId>;  ///< with its group
    /// A grant in the lock table, or a lock delay.
    struct Hold {
        Session session;
        sim::SimTime since;
        bool rude = false;
    };
    struct Request {
        sim::ProcessId worker;
        LockId lock;
        sim::SimTime at;
    };

    bool healthy() const;
    void follow_leaders(const GroupStamp& stamp, const events::Event& event);
    void follow_table(const GroupStamp& stamp, const events::Event& event);
    void follow_worker(const GroupStamp& stamp, const events::Event& event);
    void end_session(const GroupStamp& stamp, const events::SessionEnded& ended);
    void forget_waits(sim::ProcessId worker);
    /// Judges the gap that ends now. The next one begins with `resume`.
    void end_gap(const GroupStamp& stamp);
    void check_gap(const GroupStamp& stamp, sim::SimTime from);
    void resume(sim::SimTime now);
    void begin_gap(sim::SimTime now);
    Duration excused_by_holds(sim::SimTime now) const;

    const Terms terms_;
    const Workers workers_;

    bool over_ = false;  ///< the workers were told to stop, or an assumption is broken
    Hindrances hindrances_;
    std::vector<sim::ProcessId> leaders_;  ///< by group; zero if none
    std::set<Session> sessions_of_workers_;
    FlatMap<LockId, Hold> holds_;
    std::vector<Request> waits_;  ///< open acquires of workers

    std::optional<sim::SimTime> since_;  ///< the beginning of the gap; absent unless healthy
    int attempts_ = 0;                   ///< acquires of workers that have ended in this gap
    Request last_attempt_;
    LedgerPage* page_ = nullptr;
};

}  // namespace lockstep::properties
