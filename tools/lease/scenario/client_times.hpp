#pragma once

#include "harness/run.hpp"
#include "scenarios/format/scenario.hpp"

#include <optional>
#include <tuple>

/// Each client derives its times from the lease by its own rules, and nobody knows those of a
/// user's service. So a run measures them: one worker takes the lock, keeps it, and is then cut
/// off.
namespace lockstep::lease {

struct ClientTimes {
    std::optional<Duration> renewal;  ///< the interval; absent if the client reported no renewal
    /// From its last renewal until it gave the lock up. Absent if it went on working.
    std::optional<Duration> deadline;
    /// The average time between two renewals. It is shorter than `renewal` if the client renews a
    /// little early at random.
    std::optional<Duration> mean_renewal = {};
};

/// See packed().
inline auto members_of(ClientTimes& times) {
    return std::tie(times.renewal, times.deadline, times.mean_renewal);
}

/// Makes that run with the service and the lease of the scenario, which must draw nothing.
ClientTimes watch_client(const scenario::Scenario& pinned);

}  // namespace lockstep::lease
