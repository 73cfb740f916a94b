#pragma once

#include "extras/advisor/model/raw_result.hpp"
#include "extras/advisor/model/sweep.hpp"

namespace lockstep::advisor {

/// Computes the counts, the figures and the causes of losses for one setting.
///
/// Data intervals of counted events (such as losses): each stop of a log has a weight. The weight
/// is the chance that the stop costs a lease under this setting, as the simulation measured it. The
/// expected rate is the sum of the weights, divided by the observed time. Rare stops come
/// independently of each other, so the sum has the interval of Fay and Feuer for weighted Poisson
/// counts. The interval allows for one more stop that is longer than any seen. Its weight is 1,
/// because it would surely cost the lease. If nothing was seen in T hours, the rate is at most 3.0
/// / T. Stops within one hour of a trace may belong together: they count as one stop with the sum
/// of their weights.
///
/// Data intervals of all other figures: the blocks of the trace are drawn again, with repetition
/// (block bootstrap). The interval shows how much the figure varies. For samples without times, the
/// interval shows how much the figure varies between simulated stretches that are as long as the
/// observed time.
void fill_in(SettingResult& result, const RawResult& raw, const Conditions& conditions,
             std::uint64_t seed);

/// Returns the longest outage of the service that costs no lease, whenever it comes. Measured round
/// trips are not considered.
Duration outage_borne(const lease::Setting& setting);
/// Returns the longest outage that the holder survives if each request takes `round_trip`.
Duration outage_borne(const lease::Setting& setting, Duration round_trip);

}  // namespace lockstep::advisor
