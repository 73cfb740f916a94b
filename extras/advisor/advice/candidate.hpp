#pragma once

#include "extras/advisor/advice/wants.hpp"

/// The cost by which settings are compared. page_choice.js repeats choice_cost().
namespace lockstep::advisor {

/// What the choice knows about a setting. Counts are per month, and times are seconds.
struct Candidate {
    const SettingResult* result = nullptr;
    double losses = 0;  ///< by the stops of the inputs
    double unseen = 0;  ///< by longer stops: the allowance
    double crash_wait = 0;
    double deploy_wait = 0;
    double pause_survived = 0;
    double outage_survived = 0;
    double surcharge = 1;           ///< see surcharge_of()
    double losses_with_margin = 0;  ///< if each stop is stop_margin times as long
};
Candidate candidate_of(const SettingResult& result, const Sweep& sweep, bool allowance);

/// Returns the lost time, in seconds a month. The choice minimises it.
double choice_cost(const Candidate& one, const Prices& prices);

/// True if `one` survives more than `other`, is taken over as soon, and loses no more leases.
bool is_better_throughout(const Candidate& one, const Candidate& other);

/// Return the mean seconds until the next client holds the lock. They do not depend on the seed,
/// unless the simulation found far longer waits than the closed form, or is all that a report has.
double crash_wait(const SettingResult& result);
double deploy_wait(const SettingResult& result);

/// Return the longest stop that costs no lease, whenever it comes.
double pause_survived(const SettingResult& result);
double outage_survived(const SettingResult& result);

}  // namespace lockstep::advisor
