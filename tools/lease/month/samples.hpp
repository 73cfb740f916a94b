#pragma once

#include "core/base/time.hpp"

#include <array>
#include <cstddef>
#include <cstdint>
#include <tuple>
#include <vector>

/// What the runs of a month are asked to do, and what they report.
namespace lockstep::lease::month {

/// What a worker is doing when an incident hits it. Waiters differ by their place in the queue.
enum class Role : std::uint8_t {
    Idle,
    LoneHolder,
    WantedHolder,  ///< another worker waits for its lock
    FirstWaiter,
    WaiterUpTo4,
    WaiterUpTo16,
    WaiterUpTo64,
    WaiterUpTo256,
    LaterWaiter,
    Everybody,  ///< the incident does not hit a single worker
};
inline constexpr std::size_t worker_roles = static_cast<std::size_t>(Role::Everybody);
inline constexpr std::array<const char*, worker_roles + 1> role_words{
    "idle",        "lone holder",  "wanted holder", "waiter 1",    "waiter 2-4",
    "waiter 5-16", "waiter 17-64", "waiter 65-256", "waiter 257-", "fleet"};

inline bool is_holder(Role role) {
    return role == Role::LoneHolder || role == Role::WantedHolder;
}

/// A planned incident. It does not happen if no worker has the role at that time.
struct Attempt {
    std::size_t cell = 0;
    Role role = Role::Idle;
    Duration at;
    Duration length;
    Duration reach;  ///< after so long, it begins to cost nothing new
    /// Only for a pause that may interrupt a holder. `length` was drawn between these two.
    Duration shortest = {};
    Duration longest = {};
};

struct Incident {
    std::size_t attempt = 0;
    std::uint32_t worker = 0;      ///< the process; zero with Role::Everybody
    std::uint32_t candidates = 1;  ///< the workers that it could have hit
    std::uint32_t interruptions = 0;
    Duration blocked = {};
    Duration stalled = {};
    /// How many interruptions an average draw of worker and length promised, less those that this
    /// draw promised, in millionths. Its mean is zero even if the promise is wrong. So adding it
    /// removes only chance (a control variate).
    std::int64_t control_variate = 0;
};
inline auto members_of(Incident& one) {
    return std::tie(one.attempt, one.worker, one.candidates, one.interruptions, one.blocked,
                    one.stalled, one.control_variate);
}

/// The roles during a stretch of a run without faults.
struct Census {
    Duration length = {};
    std::array<Duration, worker_roles> spent{};    ///< by all workers together
    std::array<Duration, worker_roles> present{};  ///< at least one worker had the role
};
inline auto members_of(Census& census) {
    return std::tie(census.length, census.spent, census.present);
}

struct Findings {
    std::vector<Incident> incidents;
    std::vector<Census> censuses;
    /// Handovers and acquires of free locks, and how long they took together. Only with censuses.
    std::uint64_t handovers = 0;
    Duration handover_time;
    std::uint64_t renewals =
        0;  ///< of workers outside incidents, who spent `fault_free_time` together
    Duration fault_free_time;
    std::uint64_t uncaused_interruptions = 0;
};
inline auto members_of(Findings& all) {
    return std::tie(all.incidents, all.censuses, all.handovers, all.handover_time, all.renewals,
                    all.fault_free_time, all.uncaused_interruptions);
}

}  // namespace lockstep::lease::month
