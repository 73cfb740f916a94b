#pragma once

#include "core/base/flat_map.hpp"
#include "harness/meters/meter.hpp"
#include "harness/result/outcome.hpp"
#include "scenarios/format/resolve.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>

namespace lockstep::harness {

/// Returns the time after which a healthy service has replaced a silent holder, in whole seconds.
Duration takeover_time(const scenario::Resolved& settings);

/// Finds out whether the faults that a scenario lists were strong enough to harm a lock.
class StrengthMeter final : public RunState::Listener {
public:
    explicit StrengthMeter(const scenario::Resolved& settings) : settings_(settings) {}

    void on(const world::Stamp& stamp, const events::Event& event);
    void on(const world::Stamp& stamp, const sim::WorldEvent& event);
    void report(Exercise& exercise) const;

private:
    /// A pause or a cut of a client that has not ended yet.
    struct Silence {
        sim::ProcessId process;  ///< none: all clients, one after the other
        sim::SimTime since;
        bool of_holder = false;
        bool is_pause = false;  ///< of the whole process

        bool affects(sim::ProcessId client) const { return !process || process == client; }
    };
    /// A crash, pause or cut of a server that has not ended yet.
    struct Outage {
        sim::SimTime since;
        bool failed_over = false;
        bool masked = false;  ///< the other servers went on granting, without a new leader
    };
    /// The last client that got a lock, unless it has released the lock in time.
    struct Holder {
        sim::ProcessId client;
        sim::SimTime since;
        bool knows_loss = false;
    };

    void on_hold(const properties::Stamp& stamp, const RunState::Hold& hold) override;
    void on_hold_end(const properties::Stamp& stamp, const RunState::Hold& hold,
                     RunState::Side side) override;
    Holder* last_hold_by(sim::ProcessId client, LockId lock);
    void started(const world::Stamp& stamp, std::uint32_t position);
    void ended(sim::SimTime now, std::uint32_t position);
    void client_falls_silent(const world::Stamp& stamp, std::uint32_t position);
    void service_returns(sim::SimTime now, const Outage& outage);
    bool is_silent(sim::ProcessId process) const;

    const scenario::Resolved& settings_;
    FlatMap<std::uint32_t, Silence> silences_;            ///< by position in the plan
    FlatMap<std::uint32_t, Outage> outages_;              ///< likewise
    FlatMap<std::uint32_t, sim::ProcessId> crash_loops_;  ///< their servers, likewise
    FlatMap<LockId, Holder> holders_;  ///< the last of each lock, unless it has released it
    bool fired_ = false;
    bool taken_over_ = false;
    bool worked_beside_pause_ = false;  ///< another client got the lock during a long pause
    bool held_up_writes_ = false;       ///< by a long fault of another kind
    bool wrote_late_ = false;           ///< a client sent a write after another one's grant
    bool finished_early_ = false;       ///< a silent holder released its lock before it lost it
    bool other_test_ = false;           ///< a fault has tested something else than a silent holder
    /// When the service first came back from an outage in which it could lose a lock.
    std::optional<sim::SimTime> first_return_;
    sim::SimTime last_outage_;  ///< when the latest of those outages began
    std::optional<sim::SimTime> first_grant_;
    // The strongest faults so far.
    Duration holder_silence_;
    Duration server_silence_;
    Duration step_;
    Duration delay_;
    std::size_t most_silent_ = 0;  ///< clients, at the same time
};

}  // namespace lockstep::harness
