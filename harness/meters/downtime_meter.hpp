#pragma once

#include "harness/meters/meter.hpp"
#include "harness/result/figures.hpp"
#include "scenarios/format/resolve.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>

namespace lockstep::harness {

/// Measures the longest time in which a Raft group had no leader that could commit, from its first
/// election until the workers are told to finish. A leader can commit while it runs, and while a
/// majority of its voters runs, has working disks, and is not cut off from it.
class DowntimeMeter final : public Meter {
public:
    explicit DowntimeMeter(const scenario::Resolved& settings);

    TimeWithoutService finish(sim::SimTime now);
    /// True if every Raft group elected a leader at the first attempt, and kept that leader for the
    /// whole run. Call finish() first.
    bool has_kept_first_leaders() const;

    void on_event(const world::Stamp& stamp, const events::Event& event) override;
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;
    bool ignores_kind(std::size_t kind) const override;

private:
    /// Why a server takes no part.
    enum class Absence : std::uint8_t { Down, DiskHangs };
    struct Group {
        std::map<sim::ProcessId, events::ServerSet> voters;  ///< as each server knows them
        bool has_led = false;
        std::optional<sim::SimTime> down_since;
    };

    void set_absent(sim::ProcessId server, Absence why, bool is_absent);
    bool is_absent(sim::ProcessId server) const;
    bool can_commit(sim::ProcessId leader, const Group& group) const;
    void follow(sim::SimTime now);
    void end_downtime(Group& group, sim::SimTime now);

    const scenario::Resolved& settings_;
    std::map<std::uint32_t, Group> groups_;
    std::set<std::pair<sim::ProcessId, Absence>> absences_;
    std::set<std::pair<sim::ProcessId, sim::ProcessId>> cuts_;
    bool is_over_ = false;
    sim::SimTime last_election_;
    TimeWithoutService longest_;
};

}  // namespace lockstep::harness
