#pragma once

#include "tools/lease/settings/setting.hpp"

#include <optional>
#include <vector>

/// The settings among which the search looks. They do not depend on the inputs or on the prices, so
/// the advice moves the right way when those change.
namespace lockstep::lease {

/// Returns the leases to try, in ascending order. Neighbours differ by at most 5% from 2 s on.
std::vector<Duration> grid_leases(Duration longest);
/// True for leases that people like to type, such as 15 s, 45 s and 10 min.
bool is_round(Duration lease);

/// True if users of this system can choose the renewal interval.
bool can_set_renewal(const Setting& base);
/// Returns how often to renew this lease unless a target needs more: as the preset does. Lockstep's
/// own clients renew every 2 s, and a lease of several minutes less often, which makes it at most
/// 2% longer.
Duration usual_renewal(const Setting& base, Duration lease);
/// True if the setting renews no more often than today's, or than its system does by default.
bool adds_no_load(const Setting& setting, const Setting& today);

/// Rounds a renewal down to a value that a person would type.
Duration typeable_renewal(Duration renewal);

/// Returns the longest deadline that is safe for this lease and renewal, as a person would type it.
/// Empty if users of the system cannot set a deadline.
std::optional<Duration> longest_deadline(const Setting& base, Duration lease, Duration renewal,
                                         Ppm drift, Duration round_trip, Duration least_room = {});

/// Returns the factor by which a setting must be cheaper than a round lease or a preset to be
/// chosen.
double surcharge_of(const Setting& setting);

}  // namespace lockstep::lease
