#pragma once

#include "core/base/flat_map.hpp"
#include "core/events/event.hpp"
#include "properties/facts/hindrances.hpp"
#include "properties/facts/ledger.hpp"
#include "properties/facts/run_state.hpp"
#include "properties/facts/worker_ids.hpp"
#include "properties/progress/workers.hpp"
#include "sim/world_events.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind holder_stays_idle{Live5, "holder-stays-idle", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// The parts of workload.must_survive (LIVE-5) that need more than events:
///
/// * The servers drop the lock of a healthy holder, and nobody reports that.
/// * A holder keeps its lock, but is still idle one lease after the service is healthy again.
///
/// Survival judges the losses that are reported.
class SurvivalCheck {
public:
    struct Terms {
        /// Without it, the check only counts the unreported losses.
        bool must_survive = false;
        bool includes_paused = false;  ///< so the pause of a holder tests it, too
        /// True if a holder that writes nothing counts as a failure. False for a user's own worker,
        /// which may hold a lock without writing.
        bool knows_work = false;
        bool shares_turns = false;  ///< one turn takes several locks
        Duration ttl;
        Duration until_write;    ///< the longest time between a holder's signs of work
        Duration until_release;  ///< the same if its lock guards no resource
        Duration idleness;       ///< how much longer a holder may be idle
        Duration election;       ///< the limit of LIVE-1
        std::size_t voters = 0;
        /// For each planned fault: it pauses or crashes its target.
        std::vector<bool> stops_target;
        /// True if the servers no longer have this grant. Null if the service cannot tell.
        std::function<bool(LockId, SessionId, sim::ProcessId)> has_dropped;
    };

    SurvivalCheck(Terms terms, Workers workers, Hindrances hindrances, Ledger& ledger);

    /// Lets the evidence name the worker, if a client has several.
    WorkerIds worker_ids;

    bool applies() const { return terms_.must_survive || terms_.has_dropped; }

    void on(const GroupStamp& stamp, const events::Event& event);
    void on(const GroupStamp& stamp, const sim::WorldEvent& event);

    std::uint64_t unreported_losses() const { return losses_; }
    /// True if a healthy holder had to keep its lock through a fault.
    bool was_opposed() const { return opposed_; }

private:
    struct Hold {
        sim::ProcessId client;
        std::uint32_t group = 0;
        SessionId session;
        LockId lock;
        sim::SimTime since;
        sim::SimTime worked;  ///< the last sign of work
        /// Open acquires that may belong to the same turn.
        std::vector<std::pair<SessionId, LockId>> awaited = {};
        bool forgotten = false;  ///< its worker has asked for the same lock again
    };

    void check(const GroupStamp& stamp);
    void find_dropped(const GroupStamp& stamp);
    /// `ends`: the holder now works again, or releases the lock.
    void check_idleness(const GroupStamp& stamp, const Hold& hold, bool ends);
    void follow_holds(const GroupStamp& stamp, const events::Event& event);
    void follow_work(const GroupStamp& stamp, const events::Event& event, Hold& hold);
    void follow_faults(const GroupStamp& stamp, const sim::WorldEvent& event);
    /// Since when the holder has reached its resource and a server with a majority. Returns
    /// SimTime::never() if it does not now.
    sim::SimTime served_since(const Hold& hold);
    void object(const GroupStamp& stamp, const Hold& hold, const ViolationKind& kind,
                const std::string& what);

    const Terms terms_;
    const Workers workers_;
    RunState health_;  ///< gets only the events of the world, and each after judge()
    Hindrances hindrances_;
    std::vector<Hold> holds_;
    FlatMap<std::uint32_t, sim::SimTime> faults_;  ///< when each active fault began
    sim::SimTime elected_;
    sim::SimTime looked_;  ///< the last call of find_dropped
    std::uint64_t losses_ = 0;
    bool opposed_ = false;
    bool is_idleness_told_ = false;  ///< an idle holder would be found again at each event
    LedgerPage& page_;
};

}  // namespace lockstep::properties
