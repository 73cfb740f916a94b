#pragma once

#include "tools/lease/model/setting.hpp"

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
/// Returns how often to renew this lease unless a target needs more: as the preset does, or every
/// 2 s. A lease of several minutes is renewed less often, which makes it at most 2% longer.
Duration usual_renewal(const Setting& base, Duration lease);
/// Returns longer intervals than `renewal`, up to 70% of the lease. One of them may fit better into
/// a lease.
std::vector<Duration> rarer_renewals(Duration renewal, Duration lease);

/// Returns the longest deadline that is safe for this lease and renewal, as a person would type it.
/// Empty if users of the system cannot set a deadline.
std::optional<Duration> longest_deadline(const Setting& base, Duration lease, Duration renewal,
                                         Ppm drift);

/// Returns the factor by which a setting must be cheaper than a round lease with the usual renewal
/// to be chosen. At most 1.05.
double surcharge_of(const Setting& setting);

}  // namespace lockstep::lease
