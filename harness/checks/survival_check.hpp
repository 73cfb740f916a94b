#pragma once

#include "core/base/flat_map.hpp"
#include "harness/outcome.hpp"
#include "properties/facts/healthy_holders.hpp"
#include "properties/facts/hindrances.hpp"
#include "properties/facts/ledger.hpp"
#include "scenarios/world/service.hpp"
#include "scenarios/world/service_abilities.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::kinds {
inline const ViolationKind holder_stays_idle{Live5, "holder-stays-idle", {.fits_topic = true}};
}  // namespace lockstep::kinds

namespace lockstep::harness {

/// The parts of workload.must_survive (LIVE-5) that need more than events:
///
/// * The servers drop the lock of a healthy holder, and nobody reports that.
/// * A holder keeps its lock, but is still idle one lease after the service is healthy again.
///
/// properties::Survival judges the losses that are reported.
class SurvivalCheck final : public world::Observer {
public:
    SurvivalCheck(const scenario::Resolved& settings, const world::Service& service,
                  properties::Ledger& ledger);

    /// Unreported losses are counted even without workload.must_survive.
    bool applies() const { return settings_.workload.must_survive || records_ != nullptr; }

    void on_event(const world::Stamp& stamp, const events::Event& event) override;
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;
    bool ignores_kind(std::size_t kind) const override { return world::is_routine(kind); }

    /// Adds the losses. If LIVE-5 holds, adds the reason why it could not have failed, if any.
    void report(const properties::Ledger& ledger, Outcome& outcome) const;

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

    void judge(const world::Stamp& stamp);
    void find_dropped(const world::Stamp& stamp);
    /// `ends`: the holder now works again, or releases the lock.
    void judge_idleness(const world::Stamp& stamp, const Hold& hold, bool ends);
    void follow_holds(const world::Stamp& stamp, const events::Event& event);
    void follow_work(const world::Stamp& stamp, const events::Event& event, Hold& hold);
    void follow_faults(const world::Stamp& stamp, const sim::WorldEvent& event);
    /// Since when the holder has reached its resource and a server with a majority. Returns
    /// SimTime::never() if it does not now.
    sim::SimTime served_since(const Hold& hold);
    /// Returns no process if the lock guards no resource.
    sim::ProcessId resource_of(LockId lock) const;
    void object(const world::Stamp& stamp, const Hold& hold, const properties::ViolationKind& kind,
                const std::string& what);

    const scenario::Resolved& settings_;
    const world::LockRecords* records_;  ///< may be null
    properties::HealthyHolders health_;
    properties::Hindrances hindrances_;
    std::vector<Hold> holds_;
    FlatMap<std::uint32_t, sim::SimTime> faults_;  ///< when each active fault began
    sim::SimTime elected_;
    sim::SimTime looked_;  ///< the last call of find_dropped
    std::uint64_t losses_ = 0;
    bool opposed_ = false;           ///< see Effect::HoldsUnopposed
    bool is_idleness_told_ = false;  ///< an idle holder would be found again at each event
    properties::LedgerPage& page_;
};

}  // namespace lockstep::harness
