#pragma once

#include "core/base/flat_map.hpp"
#include "scenarios/world/recorder.hpp"

#include <cstdint>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

namespace lockstep::compare {

/// Numbers of one or more runs: what a lock costs while nothing goes wrong.
struct Effort {
    std::int64_t turns = 0;     ///< grants that were followed by a release
    std::int64_t messages = 0;  ///< between servers, and between servers and clients
    std::int64_t syncs = 0;     ///< of the servers' disks
    Duration counted;           ///< simulated time in which these were counted
    /// Messages in a second in which nobody uses the lock. Absent if no run lasted until then.
    std::optional<std::int64_t> idle;
    std::int64_t releases = 0;  ///< those for which `woken` was counted
    /// How many notices the servers sent between a release and the next request for the lock.
    /// Counts only the notices of extras/models/kv.
    std::int64_t woken = 0;
    std::vector<std::int64_t> acquires;  ///< from the call to the grant, in ns
    /// From a release to the next grant if somebody waited, in ns.
    std::vector<std::int64_t> hand_overs;

    /// Appends the numbers of another run. Keeps the smallest number of idle messages: in some
    /// runs, a client still polls in that second.
    void add(const Effort& other);
    /// Returns how many clients learn of a release, and ask the service again because of that.
    double woken_per_release() const;
};

/// See packed().
inline auto members_of(Effort& effort) {
    auto& [turns, messages, syncs, counted, idle, releases, woken, acquires, hand_overs] = effort;
    return std::tie(turns, messages, syncs, counted, idle, releases, woken, acquires, hand_overs);
}

/// Measures the effort of a run with one lock. Counts from the first release after every worker has
/// asked for the lock, until the workers are told to stop.
class EffortMeter final : public world::Observer {
public:
    /// Processes 1 to `servers` are the servers.
    EffortMeter(std::size_t servers, std::size_t workers) : servers_(servers), workers_(workers) {}

    /// Returns the effort of a run that ended at `end`.
    Effort effort(sim::SimTime end) const;

    void on_event(const world::Stamp& stamp, const events::Event& event) override;
    void on_world_event(const world::Stamp& stamp, const sim::WorldEvent& event) override;
    void on_message(sim::SimTime at, const sim::Envelope& message, sim::SimTime arrives,
                    const char* dropped) override;
    void on_disk(sim::ProcessId process, std::uint32_t operation) override;

private:
    using Session = std::pair<sim::ProcessId, SessionId>;

    bool counting() const { return began_ && !stopped_; }

    const std::size_t servers_;
    const std::size_t workers_;
    FlatMap<Session, sim::SimTime> asked_;  ///< who waits for the lock, and since when
    std::optional<sim::SimTime> began_;
    std::optional<sim::SimTime> stopped_;
    std::optional<sim::SimTime> released_;
    /// Notices since the last release. Absent: somebody has asked for the lock since, and may have
    /// woken others, too.
    std::optional<std::int64_t> waking_;
    std::optional<std::uint64_t> idle_from_;
    std::size_t askers_ = 0;  ///< how often the lock was asked for
    Effort effort_;
};

}  // namespace lockstep::compare
