#pragma once

#include "tools/lease/model/raw_result.hpp"
#include "tools/lease/model/sweep.hpp"

namespace lockstep::lease {

/// Replaces the number of lost leases that the simulation counted by its expected value, which does
/// not depend on the seed. Each pause or outage adds its rate times its chance to cost the lease
/// (tolerance.hpp). Takeovers, refused writes and double belief are derived from the result
/// (loss_effects.hpp). Expiries caused by slow round trips stay as counted. Call this function
/// after fill_in().
///
/// Keeps the simulated count if it is too far from the expected value to be chance. The formula
/// treats each event alone. So it is too low when many short outages hit one renewal attempt after
/// the other, and too high when long stops overlap.
void expect_losses(SettingResult& result, const RawResult& raw, const Conditions& conditions);

/// Expected numbers add up stops that overlap. Limits them to what fits into their time.
void limit_to_possible(SettingResult& result);

/// Replaces the expected number of losses by the number that the simulation counted. The figures
/// for their effects stay as they are.
void use_counted_losses(SettingResult& result);

}  // namespace lockstep::lease
