#pragma once

#include "core/base/flat_map.hpp"
#include "harness/meters/meter.hpp"
#include "harness/result/outcome.hpp"
#include "scenarios/format/resolve.hpp"

#include <cstdint>
#include <utility>

namespace lockstep::harness {

/// Finds out whether a wait could have been longer than workload.served_within.
class WaitMeter final : public Meter {
public:
    explicit WaitMeter(const scenario::Resolved& settings)
        : settings_(settings), limit_(settings.workload.served_within.value_or(Duration::max())) {}

    bool applies() const { return limit_ != Duration::max(); }

    void on_event(const world::Stamp& /*stamp*/, const events::Event& /*event*/) override {}
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;
    void on_testimony(const world::Stamp& stamp, const properties::Testimony& testimony) override;
    bool ignores_kind(std::size_t /*kind*/) const override { return true; }

    /// If no wait could, adds the reason to Outcome::effects.
    void report(const properties::Ledger& ledger, Outcome& outcome) const;

private:
    /// Rude clients and the probe come after the workers.
    bool is_worker(sim::ProcessId client) const {
        return client.value <= settings_.servers.size() + settings_.clients.size();
    }
    void on_wait(const properties::Stamp& stamp, const RunState::Wait& wait) override;
    void measure(sim::SimTime requested, sim::SimTime now);

    const scenario::Resolved& settings_;
    const Duration limit_;
    Duration longest_timeout_;
    /// When each waiter of a process asked. These include waits for a session.
    FlatMap<std::pair<sim::ProcessId, std::uint32_t>, sim::SimTime> requested_;
    sim::SimTime first_fault_ = sim::SimTime::never();
    Duration longest_wait_;  ///< since the first fault
    bool cut_short_ = false;
};

}  // namespace lockstep::harness
