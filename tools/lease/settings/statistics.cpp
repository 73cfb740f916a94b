#include "tools/lease/settings/statistics.hpp"

#include <boost/math/special_functions/gamma.hpp>

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <numeric>

namespace lockstep::lease {
namespace {

constexpr double z = 1.959963984540054;

}  // namespace

// NOLINTNEXTLINE(misc-no-recursion): one level deep
double gamma_quantile(double shape, double p) {
    if (!std::isfinite(shape)) return shape;
    // Boost gives up near a shape of 3e10. The distribution is normal long before that.
    constexpr double large = 1e9;
    if (shape > large) return shape + (gamma_quantile(large, p) - large) * std::sqrt(shape / large);
    // Reports must be equal on all machines. So this uses no `long double`, which differs between
    // processors, and rounds away the last bits, which may differ between versions of Boost.
    using InDouble = boost::math::policies::policy<boost::math::policies::promote_double<false>>;
    return static_cast<float>(boost::math::gamma_p_inv(shape, p, InDouble()));
}

Interval poisson_interval(std::uint64_t count) {
    if (count == 0) return {0, gamma_quantile(1, 0.95)};
    const auto n = static_cast<double>(count);
    return {gamma_quantile(n, 0.025), gamma_quantile(n + 1, 0.975)};
}

Interval weighted_interval(double sum, double sum_of_squares, double unseen) {
    if (sum <= 0) return {0, unseen * gamma_quantile(1, 0.95)};
    const double low_scale = sum_of_squares / sum;
    const double more = sum + unseen;
    const double more_squares = sum_of_squares + unseen * unseen;
    const double high_scale = more_squares / more;
    return {low_scale * gamma_quantile(sum / low_scale, 0.025),
            high_scale * gamma_quantile(more / high_scale, 0.975)};
}

double mean(const std::vector<double>& values) {
    if (values.empty()) return 0;
    return std::accumulate(values.begin(), values.end(), 0.0) / static_cast<double>(values.size());
}

Interval mean_interval(const std::vector<double>& values) {
    const double m = mean(values);
    if (values.size() < 2) return {0, unbounded};
    double squares = 0;
    for (const double v : values) squares += (v - m) * (v - m);
    const auto n = static_cast<double>(values.size());
    const double error = z * std::sqrt(squares / (n - 1) / n);
    return {std::max(0.0, m - error), m + error};
}

double quantile(const std::vector<double>& sorted, double p) {
    if (sorted.empty()) return 0;
    const auto n = static_cast<double>(sorted.size());
    const double rank = std::ceil(p * n - 1e-9);
    return sorted[static_cast<std::size_t>(std::clamp(rank, 1.0, n)) - 1];
}

Interval quantile_interval(const std::vector<double>& sorted, double p) {
    if (sorted.empty()) return {0, unbounded};
    const auto n = static_cast<double>(sorted.size());
    const double error = z * std::sqrt(n * p * (1 - p));
    const double low = std::floor(n * p - error);
    const double high = std::ceil(n * p + error) + 1;
    return {low < 1 ? 0 : sorted[static_cast<std::size_t>(low) - 1],
            high > n ? unbounded : sorted[static_cast<std::size_t>(high) - 1]};
}

Interval middle(std::vector<double> values) {
    if (values.empty()) return {0, unbounded};
    std::ranges::sort(values);
    return {quantile(values, 0.025), quantile(values, 0.975)};
}

Interval predicted_counts(double count, double looks) {
    const double shape = count + 0.5;
    const double expected = shape * looks;
    if (!std::isfinite(expected)) return {0, unbounded};
    if (expected > 1'000 || shape > 500) {
        const double half = z * std::sqrt(expected * (1 + looks));
        return {std::max(0.0, std::floor(expected - half)), std::ceil(expected + half)};
    }
    const double more = looks / (1 + looks);
    double term = std::pow(1 - more, shape);  // chance of no event
    double below = 0;
    Interval range{-1, 0};
    for (int n = 0; n < 1'000'000; ++n) {
        below += term;
        if (range.low < 0 && below > 0.025) range.low = n;
        range.high = n;
        if (below >= 0.975) break;
        term *= (shape + n) / (n + 1) * more;
    }
    range.low = std::max(range.low, 0.0);
    return range;
}

}  // namespace lockstep::lease
