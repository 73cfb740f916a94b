#pragma once

#include "core/base/time.hpp"

#include <algorithm>

namespace lockstep::holder {

/// What happens when, unless a renewal succeeds before.
struct Schedule {
    LocalTime renew;
    LocalTime terminate;  ///< the lock counts as lost, and a job gets SIGTERM
    LocalTime kill;       ///< SIGKILL
    LocalTime end;        ///< from now on, another client may hold the lock
};

/// A tenth of the lease, but at most 5 s. It is the time that SIGKILL has to take effect, and the
/// default time between SIGTERM and SIGKILL.
constexpr Duration margin_of(Duration lease) {
    return std::min(lease / 10, seconds(5));
}

constexpr Schedule schedule_until(LocalTime end, Duration lease, Duration grace) {
    const LocalTime kill = end - margin_of(lease);
    return {end - lease * 2 / 3, kill - grace, kill, end};
}

}  // namespace lockstep::holder
