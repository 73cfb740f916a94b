#pragma once

#include "harness/meters/meter.hpp"
#include "harness/result/figures.hpp"
#include "properties/progress/work_gaps.hpp"
#include "scenarios/format/resolve.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace lockstep::harness {

/// Measures the figures of one run. It reads no events of servers, so it fits every service.
///
/// A lock is without service while a worker waits for it and no worker holds it. But in a long
/// outage, acquires time out and workers lose their sessions. So the whole service counts as absent
/// while no worker holds any lock, and a worker waits, tries to open a session, or has given up on
/// a free lock since the last grant. Other shards may go on serving, so a lock is also without
/// service from one such failed acquire to the next.
class FigureMeter final : public Meter {
public:
    FigureMeter(const scenario::Resolved& settings, const sim::World& world);

    /// Ends the measurement, unless it ended when the workers were told to finish.
    const Figures& finish();
    const properties::WorkGaps& work_gaps() const { return work_gaps_; }

    void on_event(const world::Stamp& stamp, const events::Event& event) override;
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;
    bool ignores_kind(std::size_t kind) const override;

private:
    /// The demand for one lock, or for all locks.
    struct Demand {
        std::uint32_t asking = 0;
        std::uint32_t holding = 0;
        // These are counted only for single locks.
        std::uint32_t suspended = 0;
        std::uint32_t awaiting = 0;  ///< workers that wait for a session in the lock's shard
        sim::SimTime unserved_since;
        /// When the last worker stopped asking. A retry at that instant continues the gap.
        sim::SimTime left_at = sim::SimTime::never();
        /// The start of the gap in which a worker first gave up, since the lock's last grant.
        sim::SimTime failing_since = sim::SimTime::never();

        bool unserved() const { return asking > 0 && holding == 0; }
    };

    /// Returns false unless the event is one of a worker, during the measurement.
    bool counts(const properties::Stamp& stamp);
    Demand& demand_for(LockId lock);
    void on_wait(const properties::Stamp& stamp, const RunState::Wait& wait) override;
    void on_wait_end(const properties::Stamp& stamp, const RunState::Wait& wait,
                     std::optional<events::AcquireOutcome> outcome) override;
    void on_hold(const properties::Stamp& stamp, const RunState::Hold& hold) override;
    void on_suspension(const properties::Stamp& stamp, const RunState::Hold& hold) override;
    void on_hold_end(const properties::Stamp& stamp, const RunState::Hold& hold,
                     RunState::Side side) override;
    void begin_holding(LockId lock);
    void end_holding(LockId lock);
    void end_awaiting(sim::ProcessId client, LockId lock);
    void set_asking(bool& flag, bool asking);

    void ask(Demand& demand) const;
    void leave(Demand& demand);
    void give_up(Demand& lock);
    void measure_gap(const Demand& demand);
    void measure_since(sim::SimTime since);
    void report_use(LockId lock);
    void on_work(const world::Stamp& stamp);

    const sim::World& world_;
    const std::size_t first_client_;
    struct Client {
        bool opening = false;
        std::vector<LockId> awaited;  ///< see Demand::awaiting
    };
    std::vector<Client> clients_;  ///< empty after the measurement
    std::vector<Demand> locks_;    ///< by LockId
    Demand all_;
    bool gave_up_ = false;
    sim::SimTime now_;
    std::uint64_t ordinal_ = 0;  ///< of the event at `now_`
    /// The first grant or fault. Until then the cluster only starts, which is no outage.
    sim::SimTime started_ = sim::SimTime::never();
    properties::WorkGaps work_gaps_;
    Figures figures_;
};

}  // namespace lockstep::harness
