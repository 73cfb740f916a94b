#include "tools/gate/odds.hpp"

#include <boost/math/special_functions/beta.hpp>
#include <boost/math/special_functions/gamma.hpp>

#include <cmath>
#include <functional>

namespace lockstep::gate {
namespace {

/// Does not compute in `long double`, which differs between processors.
using InDouble = boost::math::policies::policy<boost::math::policies::promote_double<false>>;

/// Returns the largest m, up to `most`, for which below(m) is at most `chance`. `below` must be
/// increasing.
std::uint64_t largest(std::uint64_t most, double chance,
                      const std::function<double(std::uint64_t)>& below) {
    std::uint64_t low = 0;
    while (low < most) {
        const std::uint64_t middle = low + (most - low + 1) / 2;
        if (below(middle) <= chance)
            low = middle;
        else
            most = middle - 1;
    }
    return low;
}

}  // namespace

double binomial_below(std::uint64_t n, double p, std::uint64_t least) {
    if (least == 0) return 0;
    if (least > n) return 1;
    if (p <= 0) return 1;
    if (p >= 1) return 0;
    return boost::math::ibetac(static_cast<double>(least), static_cast<double>(n - least + 1), p,
                               InDouble());
}

double poisson_below(double mean, std::uint64_t least) {
    if (least == 0) return 0;
    if (mean <= 0) return 1;
    return boost::math::gamma_q(static_cast<double>(least), mean, InDouble());
}

std::uint64_t least_of_binomial(std::uint64_t n, double p, double chance) {
    return largest(n, chance, [&](std::uint64_t m) { return binomial_below(n, p, m); });
}

std::uint64_t least_of_sum(double mean, double chance) {
    if (mean < 1) return 0;
    // "Fewer than m" means at most m - 1. The bound is valid only up to mean - 1, so m is at most
    // the mean.
    const auto most = static_cast<std::uint64_t>(std::floor(mean));
    return largest(most, chance, [&](std::uint64_t m) { return poisson_below(mean, m); });
}

std::uint64_t least_of_sum(double mean, double chance, std::uint64_t together) {
    if (together <= 1 || mean < 1) return least_of_sum(mean, chance);
    return largest(static_cast<std::uint64_t>(mean), chance, [&](std::uint64_t m) {
        const auto hits = static_cast<double>(m - 1);
        const double distance = mean - hits + (hits > 0 ? hits * std::log(hits / mean) : 0);
        return std::exp(-distance / static_cast<double>(together));
    });
}

double rate_at_most(std::uint64_t hits, std::uint64_t n, double doubt) {
    if (hits >= n) return 1;
    return boost::math::ibetac_inv(static_cast<double>(hits + 1), static_cast<double>(n - hits),
                                   doubt, InDouble());
}

double rate_at_least(std::uint64_t hits, std::uint64_t n, double doubt) {
    if (hits == 0 || n == 0) return 0;
    return boost::math::ibeta_inv(static_cast<double>(hits), static_cast<double>(n - hits + 1),
                                  doubt, InDouble());
}

}  // namespace lockstep::gate
