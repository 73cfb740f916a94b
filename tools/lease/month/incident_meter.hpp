#pragma once

#include "core/base/prng.hpp"
#include "harness/meters/meter.hpp"
#include "properties/facts/node_map.hpp"
#include "scenarios/format/resolve.hpp"
#include "tools/lease/month/samples.hpp"

#include <deque>
#include <optional>
#include <span>
#include <vector>

namespace lockstep::lease::month {

struct MeterPlan {
    std::vector<Attempt> attempts = {};  ///< one for each listed fault, in the order of time
    /// Renewals and roles count between these times.
    Duration from = {};
    Duration to = {};
    std::int64_t censuses = 0;
    Duration handover = {};  ///< a lock that is vacant no longer than this is not blocked
    Duration renewal = {};   ///< a worker gets this much rest between two incidents
    Duration deadline = {};  ///< see ClientTimes
};

/// Chooses the workers that incidents hit, and charges each loss to its incident.
///
/// A lock loses time while a running worker waits for it, and nobody works under it. It is stalled
/// if its owner is paused, and otherwise blocked. Only one incident at a time may touch a lock, so
/// all that the lock loses is the cost of that incident.
class IncidentMeter final : public harness::Meter {
public:
    IncidentMeter(const scenario::Resolved& run, MeterPlan plan);

    /// For RunOptions::choose_target.
    std::optional<sim::ProcessId> choose(std::size_t fault);
    /// Leaves out the incidents that were not over at `end`.
    Findings finish(Duration end);

    bool ignores_kind(std::size_t kind) const override;
    void on_event(const world::Stamp& stamp, const events::Event& event) override;
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;

private:
    using RunState = properties::RunState;
    using Counts = std::array<std::int64_t, worker_roles>;
    enum class Use : std::uint8_t { Fine, Vacant, Stalled };
    struct Hit {
        Incident incident;
        Duration until;  ///< a loss that begins later has another cause
    };
    struct Worker {
        LockId lock;  ///< the last one that it has asked for
        Hit* hit = nullptr;
        Duration rested = {};  ///< from then on, it may be hit again
        Duration renewed = {};
        bool is_cut_off = false;
        bool seeks_session = false;
    };
    struct Lock {
        std::vector<sim::ProcessId> queue;
        /// An outage has cost these workers their sessions. They would ask for a lock if they
        /// could.
        std::vector<sim::ProcessId> seekers;
        Hit* hit = nullptr;
        Use use = Use::Fine;
        Duration since;
        Counts roles{};
    };

    void on_wait(const properties::Stamp& stamp, const RunState::Wait& wait) override;
    void on_wait_end(const properties::Stamp& stamp, const RunState::Wait& wait,
                     std::optional<events::AcquireOutcome> outcome) override;
    void on_hold(const properties::Stamp& stamp, const RunState::Hold& hold) override;
    void on_suspension(const properties::Stamp& stamp, const RunState::Hold& hold) override;
    void on_hold_end(const properties::Stamp& stamp, const RunState::Hold& hold,
                     RunState::Side side) override;

    Worker* worker_of(sim::ProcessId process);
    bool is_disturbed(const Lock& lock) const;
    bool lasts(const Hit* hit) const { return hit != nullptr && now_ <= hit->until; }
    std::vector<sim::ProcessId> candidates(Role role);
    std::int64_t control_variate_of(const Attempt& attempt, std::span<const sim::ProcessId> all,
                                    sim::ProcessId target);
    void begin_fault(const world::Stamp& stamp, std::size_t attempt);
    void leave_out(Duration until, std::int64_t workers);
    void set_seeking(sim::ProcessId process, bool seeks);
    void update(LockId id);
    void charge(const Lock& lock);
    void count_roles(Lock& lock, bool is_held);
    void take_census();

    const MeterPlan plan_;
    const std::vector<std::size_t> attempt_of_fault_;
    const std::uint32_t first_worker_;
    Prng random_;
    RunState state_;
    Duration now_;
    std::vector<Worker> workers_;
    properties::NodeMap<LockId, Lock> locks_;
    std::deque<Hit> hits_;
    Hit* of_everybody_ = nullptr;  ///< the latest
    Counts roles_{};
    Duration counted_to_;
    Duration left_out_;  ///< of Findings::fault_free_time
    Findings findings_;
};

}  // namespace lockstep::lease::month
