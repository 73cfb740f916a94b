#pragma once

#include "core/base/flat_map.hpp"
#include "harness/meters/strength_meter.hpp"
#include "harness/result/outcome.hpp"
#include "properties/progress/stall_check.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/recorder.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::harness {

/// Measures the longest time without work beside a healthy service. The service is healthy while
/// faults spare a majority of the servers, all resources and at least one client. Rude clients may
/// keep the workers from their locks, so no time counts while one of them holds a lock.
class WorkMeter final : public RunState::Listener {
public:
    /// With `random_faults`, only the time after all faults counts.
    WorkMeter(const scenario::Resolved& settings, bool random_faults);

    void on(const world::Stamp& stamp, const events::Event& event);
    void on(const world::Stamp& stamp, const sim::WorldEvent& event);
    void report(Exercise& exercise) const;

private:
    bool healthy() const;
    void end_gap(sim::SimTime now);
    /// Rude clients and the probe come after the resources, and are no workers.
    bool is_rude(sim::ProcessId client) const { return client.value >= faults_.size(); }
    void on_hold(const properties::Stamp& stamp, const RunState::Hold& hold) override;
    void on_hold_end(const properties::Stamp& stamp, const RunState::Hold& hold,
                     RunState::Side side) override;
    void follow_health(sim::SimTime now);

    const scenario::Resolved& settings_;
    properties::Hindrances hindrances_;
    bool counting_;
    bool granted_ = false;
    bool worked_ = false;
    std::vector<int> faults_;            ///< active ones, by process; 0 stands for a whole group
    std::optional<sim::SimTime> since_;  ///< begin of the current gap; absent unless healthy
    std::size_t rude_holds_ = 0;
    Duration longest_;  ///< of the gaps that neither a turn, a takeover nor hiccups explain
    sim::SimTime longest_from_;
};

/// Finds out whether the workload needed a lock at all.
class ContentionMeter final : public RunState::Listener {
public:
    explicit ContentionMeter(const scenario::Resolved& settings) : settings_(settings) {}

    void report(Exercise& exercise) const;
    bool contended() const { return contended_; }

private:
    void on_wait(const properties::Stamp& stamp, const RunState::Wait& wait) override;
    void on_wait_end(const properties::Stamp& stamp, const RunState::Wait& wait,
                     std::optional<events::AcquireOutcome> outcome) override;
    void on_hold_end(const properties::Stamp& stamp, const RunState::Hold& hold,
                     RunState::Side side) override;
    bool is_worker(sim::ProcessId client) const {
        return client.value <= settings_.servers.size() + settings_.clients.size();
    }

    const scenario::Resolved& settings_;
    /// The last worker that asked for the lock, unless it has given up or released the lock. A
    /// worker that has crashed or lost the lock stays here, because its successor is a rival.
    FlatMap<LockId, sim::ProcessId> wanted_by_;
    bool contended_ = false;
};

/// Measures Outcome::exercise, and passes everything on to `next`, which may be null.
class ExerciseMeter final : public world::Observer {
public:
    ExerciseMeter(const scenario::Resolved& settings, bool random_faults, world::Observer* next);

    void listen_to(RunState& state);
    /// The run must have finished.
    Exercise exercise() const;
    bool had_rivals() const { return contention_.contended(); }
    properties::StallCheck& stalls() { return stalls_; }

    void on_event(const world::Stamp& stamp, const events::Event& event) override;
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;
    bool ignores_kind(std::size_t kind) const override;
    void on_message(sim::SimTime at, const sim::Envelope& message, sim::SimTime arrives,
                    const char* dropped) override;
    void on_message_taken(sim::SimTime at, const sim::Envelope& message) override;
    void on_disk(sim::ProcessId process, std::uint32_t operation) override;
    void on_note(sim::SimTime at, sim::ProcessId process, const world::Note& note) override;

private:
    WorkMeter work_;
    properties::StallCheck stalls_;
    /// Random faults leave dead holders and unused grants behind. Only `stalls_` can tell the time
    /// that these explain.
    bool warns_of_stalls_;
    ContentionMeter contention_;
    std::optional<StrengthMeter> strength_;  ///< absent if there are no faults, or random ones
    Duration needed_faults_for_;  ///< zero unless random faults end too early for a takeover
    world::Observer* next_;
};

}  // namespace lockstep::harness
