#pragma once

#include "tools/lease/model/raw_result.hpp"
#include "tools/lease/model/sweep.hpp"

namespace lockstep::lease {

/// Replaces the losses that the simulation counted by their expected number, so that the seed does
/// not decide. Each event counts at its rate, and at every phase of the renewals (tolerance.hpp).
/// Takeovers, refused writes and double belief follow from these losses (loss_effects.hpp).
/// Expiries by slow answers stay as counted. Call it after fill_in().
///
/// Changes nothing if the count of the simulation disagrees by more than chance. It is higher when
/// many short outages hit one attempt after the other, and lower when long stops overlap.
void expect_losses(SettingResult& result, const RawResult& raw, const Conditions& conditions);

/// Expected numbers add up stops that overlap. Limits them to what fits into their time.
void limit_to_possible(SettingResult& result);

/// Replaces the expected number of losses by the number that the simulation counted. The figures
/// for their effects stay as they are.
void use_counted_losses(SettingResult& result);

}  // namespace lockstep::lease
