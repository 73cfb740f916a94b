#pragma once

#include "core/base/prng.hpp"
#include "harness/services.hpp"
#include "scenarios/workable_times.hpp"

#include <optional>

namespace lockstep::guided {

/// A run with its settings and faults written out.
struct Trial {
    const scenario::Scenario* origin = nullptr;
    scenario::Scenario pinned;
    std::uint64_t seed = 0;
    const char* made_by = "fresh";
    Duration same_until;  ///< the run equals its parent before this time
};

inline Trial fresh_trial(const scenario::Scenario& origin, std::uint64_t seed) {
    return {&origin, scenario::pinned(origin, harness::resolve(origin, seed)), seed, "fresh", {}};
}

/// Varies one trial. All new faults and settings are draws of the trial's own scenario.
class Variation {
public:
    Variation(Trial parent, Prng& rng) : trial_(std::move(parent)), rng_(rng) {}

    /// `process` reached a rare state at the time `at`. Returns std::nullopt for an invalid result.
    std::optional<Trial> around(Duration at, sim::ProcessId process) && {
        const std::uint64_t way = rng_.below(10);
        trial_.same_until = {};
        if (way < 2)
            other_seed();
        else if (way < 4 || at >= trial_.pinned.run.faults_for)
            other_settings();
        else if (way < 7)
            other_future(at);
        else
            strike(at, process);
        if (scenario::check(trial_.pinned)) return std::nullopt;
        if (trial_.origin->swarm->patterns && scenario::conflict_of_times(trial_.pinned))
            return std::nullopt;
        return std::move(trial_);
    }

private:
    /// The drifts of one plan keep the drift bound together. Those of two plans do not.
    static bool is_drift(const sim::Fault& fault) {
        return fault.kind == sim::FaultKind::ClockDrift;
    }
    std::uint64_t any_seed() { return rng_.below(std::uint64_t{1} << 48); }

    sim::FaultPlan other_faults() {
        scenario::Scenario open = trial_.pinned;
        open.faults.clear();
        open.swarm = trial_.origin->swarm;
        sim::FaultPlan plan = harness::resolve(open, any_seed()).plan;
        std::erase_if(plan, is_drift);
        return plan;
    }

    void add(sim::Fault fault, Duration start) {
        const Duration left = trial_.pinned.run.faults_for - start;
        fault.start = start;
        fault.duration = std::min(fault.duration, left);
        if (left.ns > 0) trial_.pinned.faults.push_back(std::move(fault));
    }

    void other_seed() {
        trial_.made_by = "seed";
        trial_.seed = any_seed();
    }

    void other_settings() {
        trial_.made_by = "settings";
        const scenario::Scenario other = fresh_trial(*trial_.origin, any_seed()).pinned;
        scenario::Scenario& ours = trial_.pinned;
        const Ppm bound = ours.lease.drift_bound;
        const std::uint64_t table = rng_.below(6);
        if (table == 0) ours.lease = other.lease;
        if (table == 1) ours.raft = other.raft;
        if (table == 2) ours.limits = other.limits;
        if (table == 3) ours.network = other.network;
        if (table == 4) ours.disk = other.disk;
        if (table == 5) ours.workload = other.workload;
        if (ours.lease.drift_bound < bound) std::erase_if(ours.faults, is_drift);
    }

    void other_future(Duration at) {
        trial_.made_by = "future";
        trial_.same_until = at;
        std::erase_if(trial_.pinned.faults, [&](const sim::Fault& f) { return f.start > at; });
        for (const sim::Fault& fault : other_faults())
            add(fault, at + microseconds(1) + fault.start);
    }

    /// Adds up to three faults, from a microsecond to a second after the state.
    void strike(Duration at, sim::ProcessId process) {
        trial_.made_by = "strike";
        trial_.same_until = at;
        const sim::FaultPlan plan = other_faults();
        const auto servers = scenario::server_names(trial_.pinned);
        for (std::uint64_t left = 1 + rng_.below(3); left > 0 && !plan.empty(); --left) {
            sim::Fault fault = plan[rng_.below(plan.size())];
            if (process.value >= 1 && process.value <= servers.size() && rng_.below(2) == 0 &&
                !sim::fields_of(fault.kind).group) {
                fault.aim = {sim::Aim::By::Process, servers[process.value - 1]};
                fault.trigger.reset();
            }
            add(fault, at + microseconds(std::int64_t{1} << rng_.below(21)));
        }
    }

    Trial trial_;
    Prng& rng_;
};

}  // namespace lockstep::guided
