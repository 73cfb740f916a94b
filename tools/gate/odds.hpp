#pragma once

#include <cstdint>

/// Probabilities of counts. The gate uses them for minimums that a healthy build almost never
/// misses, and for confidence bounds of rates. No verdict on a single run depends on them.
namespace lockstep::gate {

/// Returns the chance that fewer than `least` of n independent runs hit. Each run hits with chance
/// p.
double binomial_below(std::uint64_t n, double p, std::uint64_t least);
/// Returns the chance that a Poisson-distributed number of hits is below `least`.
double poisson_below(double mean, std::uint64_t least);

/// Returns the largest minimum that is missed with at most this chance. 0: no minimum is possible.
std::uint64_t least_of_binomial(std::uint64_t n, double p, double chance);
/// Like least_of_binomial, for a sum of independent hits with different chances that add up to
/// `mean`. Up to mean - 1, the lower tail of such a sum is no heavier than that of a Poisson
/// distribution (Anderson and Samuels, 1967). So the function never returns more than `mean`.
std::uint64_t least_of_sum(double mean, double chance);
/// The same for hits that come in groups of up to `together`, such as the runs of one seed. Only
/// the groups must be independent. Uses Chernoff's bound.
std::uint64_t least_of_sum(double mean, double chance, std::uint64_t together);

/// Clopper-Pearson bounds for a rate, after `hits` of n runs hit. The true rate is above the upper
/// bound with a chance of at most `doubt`, and the same holds for the lower bound. With no hits and
/// a doubt of 5%, the upper bound is near 3/n (the rule of three).
double rate_at_most(std::uint64_t hits, std::uint64_t n, double doubt);
double rate_at_least(std::uint64_t hits, std::uint64_t n, double doubt);

}  // namespace lockstep::gate
