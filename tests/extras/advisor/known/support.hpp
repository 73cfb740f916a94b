#pragma once

#include "extras/advisor/model/sweep.hpp"
#include "tests/extras/advisor/known/comparison.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <cstdint>
#include <vector>

/// Helpers that the comparisons share.
namespace lockstep::advisor {

inline constexpr double z999 = 3.29;  ///< standard errors for 99.9% confidence

/// Returns a setting whose lease is renewed every third of its length.
lease::Setting plain(Duration lease, std::int64_t jitter_percent);

/// Returns a source of events that never overlap. Each event begins `low` to `high` after the end
/// of the one before, and has a random length out of `lengths`. There are enough events to fill the
/// span, so none is replayed.
Source apart(const std::vector<Duration>& lengths, Duration low, Duration high, Duration span,
             std::uint64_t seed);

/// Returns the 99.9% confidence interval of a share (Wilson).
lease::Interval share_interval(double hits, double all);

}  // namespace lockstep::advisor
