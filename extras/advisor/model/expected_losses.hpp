#pragma once

#include "extras/advisor/model/raw_result.hpp"
#include "extras/advisor/model/sweep.hpp"

namespace lockstep::advisor {

/// Replaces the simulated count of lease expiries by a computed expected value, which does not
/// depend on the seed. Call this function after fill_in().
///
/// The expected value is a sum over all pauses and outages: how often each occurs, times the
/// probability that it makes the lease expire (tolerance.hpp). Expiries from slow round trips are
/// added as simulated. The consequences of expiries, such as refused writes, are updated to match
/// (loss_effects.hpp).
///
/// If the two numbers differ by more than chance can explain, the simulated count is kept. The
/// reason is that the formula looks at each event alone. It is too low if many short outages hit
/// consecutive renewal attempts, and too high if long pauses or outages overlap.
void expect_losses(SettingResult& result, const RawResult& raw, const Conditions& conditions);

/// Expected numbers add up stops that overlap. Limits them to what fits into their time.
void limit_to_possible(SettingResult& result);

/// Replaces the expected number of losses by the number that the simulation counted. The figures
/// for their effects stay as they are.
void use_counted_losses(SettingResult& result);

}  // namespace lockstep::advisor
