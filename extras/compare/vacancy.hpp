#pragma once

#include "core/base/flat_map.hpp"
#include "harness/meters/meter.hpp"

#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::compare {

/// Measures how long clients wait for a lock that nobody holds.
///
/// A client holds a lock from the moment at which its application learns of the grant. It stops
/// holding the lock when it releases or loses the lock, when its deadline passes, or when it
/// crashes. A client that is paused, or that is cut off from every server, does not count as
/// waiting: no lock service could serve it.
class Vacancy final : public harness::Meter {
public:
    /// Processes 1 to `servers` are the servers. With `after_healing`, only the time after all
    /// faults have ended counts.
    Vacancy(std::size_t servers, bool after_healing)
        : servers_(servers), counting_(!after_healing) {
        state_.add(*this);
    }

    /// Returns the longest time without a holder in a run that ended at `end`.
    Duration longest(sim::SimTime end) const;

    void on_event(const world::Stamp& stamp, const events::Event& event) override;
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;

private:
    using RunState = properties::RunState;
    struct Lock {
        std::vector<sim::ProcessId> waiting;
        std::size_t holding = 0;
        std::optional<sim::SimTime> vacant_since;
    };
    using Link = std::pair<sim::ProcessId, sim::ProcessId>;

    void on_wait(const properties::Stamp& stamp, const RunState::Wait& wait) override;
    void on_wait_end(const properties::Stamp& stamp, const RunState::Wait& wait,
                     std::optional<events::AcquireOutcome> outcome) override;
    void on_hold(const properties::Stamp& stamp, const RunState::Hold& hold) override;
    void on_suspension(const properties::Stamp& stamp, const RunState::Hold& hold) override;
    void on_hold_end(const properties::Stamp& stamp, const RunState::Hold& hold,
                     RunState::Side side) override;
    bool can_be_served(sim::ProcessId client) const;
    void update(Lock& lock, sim::SimTime now);

    const std::size_t servers_;
    bool counting_;
    FlatMap<LockId, Lock> locks_;
    RunState state_;
    FlatMap<Link, bool> cut_;  ///< links on which no message gets through
    Duration longest_;
};

}  // namespace lockstep::compare
