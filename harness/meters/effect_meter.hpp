#pragma once

#include "core/base/flat_map.hpp"
#include "harness/meters/break_meter.hpp"
#include "harness/meters/meter.hpp"
#include "harness/result/effects.hpp"
#include "scenarios/format/resolve.hpp"

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <map>
#include <utility>
#include <vector>

namespace lockstep::harness {

/// Counts which faults of one run fired, and what they did to leaders and holders.
class EffectMeter final : public Meter {
public:
    explicit EffectMeter(const scenario::Resolved& settings);

    /// Adds to the effects, takeovers and written faults of the outcome.
    void report(const scenario::Scenario& scenario, Outcome& outcome) const;

    void on_event(const world::Stamp& stamp, const events::Event& event) override;
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;
    bool ignores_kind(std::size_t kind) const override;

private:
    struct Crash {
        sim::SimTime at;
        SessionId first_to_ask = {};  ///< after the crash
        sim::SimTime asked_at = {};
    };
    /// A resource, and the number that all copies of one write have in common.
    using Write = std::pair<sim::ProcessId, std::uint64_t>;

    bool is_worker(sim::ProcessId process) const;
    void on_wait(const properties::Stamp& stamp, const RunState::Wait& wait) override;
    void on_hold(const properties::Stamp& stamp, const RunState::Hold& hold) override;
    void on_holder_gone(const properties::Stamp& stamp, const RunState::Hold& hold,
                        RunState::Reason why) override;
    void on_failover(const properties::Stamp& stamp, sim::ProcessId old_leader) override;
    void on_write(sim::ProcessId store, FencingToken token);
    void on_token(sim::ProcessId store, FencingToken token);
    void on_fault(sim::ProcessId target, std::size_t fault);
    bool was_accepted(const Write& write) const;
    std::uint64_t late_writes() const;
    void count_partitions_once(std::vector<FaultCount>& counts) const;

    const scenario::Resolved& settings_;
    BreakMeter breaks_{settings_};
    const bool has_locks_;  ///< false for the service `none`, which lets everybody in
    /// By group and session: the ordinal of its last loss. A lost lease counts once for all locks.
    std::map<std::pair<std::uint32_t, SessionId>, std::uint64_t> losses_;
    FlatMap<LockId, Crash> crashed_holders_;  ///< until the lock's next grant
    std::vector<bool> fired_;   ///< `fired_[i]` is true if fault i of the plan started
    std::vector<bool> missed_;  ///< `missed_[i]` is true if fault i of the plan could not start
    /// For each server, the last listed crash that hit it since it was elected.
    FlatMap<sim::ProcessId, std::size_t> crashes_of_leaders_;
    std::vector<std::size_t> failovers_;  ///< those of these faults that brought a successor
    /// The highest token that each store has seen.
    FlatMap<sim::ProcessId, FencingToken> highest_tokens_;
    /// One bit for each accepted write, in blocks of consecutive numbers. A simulated day has
    /// millions of writes, and each client numbers its own in sequence.
    static constexpr std::size_t block_size = 512;
    std::map<Write, std::bitset<block_size>> accepted_;
    std::vector<Write> refused_;
    bool stopping_ = false;
    Effects effects_;
    std::vector<Duration> takeovers_;
};

}  // namespace lockstep::harness
