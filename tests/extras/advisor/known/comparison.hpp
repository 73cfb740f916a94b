#pragma once

#include "extras/advisor/model/sweep.hpp"

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

/// Compares results of the lease explorer with known results from other sources.
namespace lockstep::advisor {

/// One row of a comparison. `interval` has 99.9% confidence, so that a table of many rows can agree
/// as a whole.
struct Compared {
    std::string what;
    double known = 0;
    double ours = 0;
    lease::Interval interval;
    double lease_s = 0;  ///< x position in the comparison's plot; 0: not in the plot
    bool agrees() const { return interval.low <= known && known <= interval.high; }
};

struct Comparison {
    std::string title;
    std::string source;  ///< where the known values come from
    std::string unit;
    std::vector<Compared> rows;
    std::string name = "";  ///< file name of the plot; empty: no plot
    /// The known curve, also between the rows: pairs of lease (in seconds) and chance.
    std::vector<std::pair<double, double>> curve = {};
    bool agrees() const;
};

/// Draws a comparison as a standalone SVG: a line for the known values, and our values with their
/// intervals. The comparison must have a name.
std::string comparison_svg(const Comparison& comparison);

/// Returns the chance that a stop of length P costs the lease. The holder renews every r, and stops
/// working D after its last renewal. The chance is (P + r - D) / r, limited to 0..1. For a lease T
/// with D = T and r = T/3, it is 0 up to P = 2/3 T, and 1 from P = T on.
double loss_chance(Duration stop, Duration deadline, Duration renew_every);

/// Compares the losses by stops with the closed form: stops of one length at ten leases, and stops
/// of many lengths.
Comparison compare_closed_form(std::uint64_t seed);
/// Compares the time from a crash to the next holder with the formula: the lease, minus the age of
/// the last renewal, plus a round trip.
Comparison compare_takeover(std::uint64_t seed);
/// Compares the renewals per second of 1,000 sessions, and the message load of Gray and Cheriton
/// (1989).
Comparison compare_traffic(std::uint64_t seed);
/// Compares how often the longest stop of a trace costs the lease with the closed form. The trace
/// is replayed `times` times.
Comparison compare_longest_stop(const logs::Series& pauses, const std::vector<Duration>& leases,
                                std::uint64_t seed, std::int64_t times = 400);
/// Compares the whole cluster (the known values) with the service reduced to its lease behaviour.
Comparison compare_fidelities(std::uint64_t seed, Duration span);
/// Compares with Kubernetes' rule for clock skew, and with OpenShift's own calculation for its
/// settings.
Comparison compare_kubernetes(std::uint64_t seed);

/// Makes all these comparisons. Replays the longest of the pauses if they have times.
std::vector<Comparison> all_comparisons(const logs::Series& pauses, std::uint64_t seed);
/// Returns the comparison as a table for a terminal.
std::string comparison_text(const Comparison& comparison);

}  // namespace lockstep::advisor
