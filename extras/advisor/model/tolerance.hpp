#pragma once

#include "extras/advisor/model/sweep.hpp"

#include <vector>

namespace lockstep::advisor {

/// The chance that one stop costs a lease, over all phases of the renewals. Lengths are seconds.
///
/// A stop costs the lease if it lasts until a limit after the last renewal. For a pause, the limit
/// is the holder's deadline. For an outage, it is the last attempt to renew before that deadline.
///
/// Uses only basic arithmetic, so that every standard library gives the same results.
class Tolerance {
public:
    /// `answer` is the usual time from a renewal to its answer.
    Tolerance(const lease::Setting& setting, Harm::Kind kind, Ppm drift, Duration answer = {});

    double chance(double length) const;
    /// For a stop whose length is evenly spread over this range.
    double chance(double shortest, double longest) const;
    /// Returns the longest stop that costs no lease at any phase.
    double survived() const;
    /// Returns the lengths from which a stop costs the lease, at evenly spread phases.
    std::vector<double> fatal_lengths() const;

private:
    /// One of several equally likely intervals between two renewals.
    struct Gap {
        double length;
        double borne;  ///< the longest stop that is survived if it begins just before the renewal
    };

    std::vector<Gap> gaps_;  ///< in ascending order of `borne`
    double all_gaps_ = 0;    ///< the sum of their lengths
    double survived_ = 0;
};

}  // namespace lockstep::advisor
