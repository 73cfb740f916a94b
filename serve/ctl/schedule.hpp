#pragma once

#include "core/base/time.hpp"

#include <algorithm>

namespace lockstep::ctl {

/// How much the rates of our clock and a server's clock may differ.
inline constexpr Ppm drift_bound{10'000};

/// What happens when, unless a renewal succeeds before. All times are on the boot clock.
struct Schedule {
    LocalTime renew;
    LocalTime terminate;  ///< SIGTERM
    LocalTime kill;       ///< SIGKILL
    LocalTime end;        ///< from now on, another client may hold the lock
};

/// A tenth of the lease, but at most 5 s. It is the time that SIGKILL has to take effect, and the
/// default time between SIGTERM and SIGKILL.
constexpr Duration margin_of(Duration lease) {
    return std::min(lease / 10, seconds(5));
}

/// `valid_for` is the server's promise, which counts from `sent`.
constexpr Schedule schedule_of(LocalTime sent, Duration valid_for, Duration lease, Duration grace) {
    const LocalTime end = sent + shrink(valid_for, drift_bound);
    const LocalTime kill = end - margin_of(lease);
    return {end - lease * 2 / 3, kill - grace, kill, end};
}

}  // namespace lockstep::ctl
