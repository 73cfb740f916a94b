#pragma once

#include "core/base/time.hpp"

#include <cstdint>
#include <limits>
#include <vector>

/// Intervals with 95% confidence. Only reports use floating point; no simulation depends on it.
namespace lockstep::lease {

struct Interval {
    double low = 0;
    double high = 0;  ///< infinity: no upper bound is known
    bool operator==(const Interval&) const = default;
};

struct Estimate {
    double value = 0;
    Interval interval;
};

inline double in_seconds(Duration d) {
    return static_cast<double>(d.ns) / 1e9;
}

inline constexpr double month_s = 30 * 86'400.0;
inline constexpr double year_s = 365 * 86'400.0;
inline double in_months(Duration d) {
    return in_seconds(d) / month_s;
}

/// The upper end of an interval that the data does not bound.
inline constexpr double unbounded = std::numeric_limits<double>::infinity();

/// Returns the quantile p of a gamma distribution with this shape and scale 1.
double gamma_quantile(double shape, double p);

/// Returns the exact interval of the expected count, after `count` events were seen (Garwood 1936).
/// If none was seen, the interval is one-sided and ends at 3.0.
Interval poisson_interval(std::uint64_t count);

/// Returns the 95% prediction interval for a later count. The first observation saw `count` events,
/// and the later one is `looks` times as long. Uses the negative binomial distribution, from
/// Jeffreys' prior. `count` may be a fraction.
Interval predicted_counts(double count, double looks);

/// Returns the interval of the expected sum of weights, for rare events that come independently and
/// have different weights (Fay and Feuer, "Confidence intervals for directly standardized rates",
/// 1997). `unseen` is the largest possible weight of an event that could have come, but did not. If
/// nothing was seen, the interval is one-sided and ends at 3.0 x unseen.
Interval weighted_interval(double sum, double sum_of_squares, double unseen);

/// Returns the interval of the mean of nearly independent values: 1.96 standard errors on both
/// sides. With fewer than two values, it has no upper bound.
Interval mean_interval(const std::vector<double>& values);

double mean(const std::vector<double>& values);
/// Returns the smallest value v so that at least the share p of all values is at or below v.
/// `sorted` must be in ascending order. Returns zero if there are no values.
double quantile(const std::vector<double>& sorted, double p);
/// Returns the interval of a quantile, from the order statistics at 1.96 standard errors of the
/// rank.
Interval quantile_interval(const std::vector<double>& sorted, double p);

/// Returns the range of the middle 95% of the values.
Interval middle(std::vector<double> values);

}  // namespace lockstep::lease
