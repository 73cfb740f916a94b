#pragma once

#include "core/base/flat_map.hpp"
#include "properties/facts/hindrances.hpp"
#include "properties/facts/ledger.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/recorder.hpp"

#include <cstdint>
#include <optional>
#include <set>
#include <utility>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind work_stalls{Live4, "work-stalls"};
}  // namespace lockstep::kinds

namespace lockstep::harness {

/// True if workload.wait_max may be over before even a free lock is granted.
bool gives_up_too_soon(const scenario::Resolved& settings);

/// The kind `work-stalls` of LIVE-4: the service is healthy and workers ask for locks, but no
/// worker does any work for a long time. This can happen although each single answer is true.
///
/// A *gap* is a time without work in which no fault is active, each group keeps its leader, and no
/// rude client holds a lock. A gap ends with work, or with an event that could excuse its absence.
/// The check spans all groups and knows the workload, so it is no part of properties::Suite.
class StallCheck {
public:
    explicit StallCheck(const scenario::Resolved& settings);

    /// False for other services than Lockstep's own, and for settings that can prevent all work.
    bool applies() const { return applies_; }

    /// Call this before the first event. The check records only its first stall.
    void write_to(properties::Ledger& ledger) {
        page_ = &ledger.open({.assumes_nothing = true, .comes_last = true});
    }
    void on(const world::Stamp& stamp, const events::Event& event);
    void on(const world::Stamp& stamp, const sim::WorldEvent& event);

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

    bool is_worker(sim::ProcessId process) const;
    bool healthy() const;
    void follow_leaders(const world::Stamp& stamp, const events::Event& event);
    void follow_table(const world::Stamp& stamp, const events::Event& event);
    void follow_worker(const world::Stamp& stamp, const events::Event& event);
    void end_session(const world::Stamp& stamp, const events::SessionEnded& ended);
    void forget_waits(sim::ProcessId worker);
    /// Judges the gap that ends now. The next one begins with `resume`.
    void end_gap(const world::Stamp& stamp);
    void judge_gap(const world::Stamp& stamp, sim::SimTime from);
    void resume(sim::SimTime now);
    void begin_gap(sim::SimTime now);
    Duration excused_by_holds(sim::SimTime now) const;

    const scenario::Resolved& settings_;
    const bool applies_;
    const Duration limit_;
    const std::size_t first_worker_;
    const std::size_t workers_;

    bool over_ = false;  ///< the workers were told to stop, or an assumption is broken
    properties::Hindrances hindrances_;
    std::vector<sim::ProcessId> leaders_;  ///< by group; zero if none
    std::set<Session> sessions_of_workers_;
    FlatMap<LockId, Hold> holds_;
    std::vector<Request> waits_;  ///< open acquires of workers

    std::optional<sim::SimTime> since_;  ///< the beginning of the gap; absent unless healthy
    int attempts_ = 0;                   ///< acquires of workers that have ended in this gap
    Request last_attempt_;
    properties::LedgerPage* page_ = nullptr;
};

}  // namespace lockstep::harness
