#pragma once

#include "tools/lease/model/sweep.hpp"

#include <vector>

namespace lockstep::lease {

/// The chance that one stop costs a lease, over all phases of the renewals. Lengths are seconds.
///
/// A stop costs the lease if it lasts until a limit after the last renewal. For a pause, the limit
/// is the holder's deadline. For an outage, it is the last attempt to renew before that deadline.
///
/// Uses only basic arithmetic, so that every standard library gives the same results.
class Tolerance {
public:
    /// `answer` is the usual time from a renewal to its answer.
    Tolerance(const Setting& setting, Harm::Kind kind, Ppm drift, Duration answer = {});

    double chance(double length) const;
    /// For a stop whose length is evenly spread over this range.
    double chance(double shortest, double longest) const;
    /// Returns the longest stop that costs no lease at any phase.
    double survived() const;
    /// Returns the lengths from which a stop costs the lease, at evenly spread phases.
    std::vector<double> fatal_lengths() const;

private:
    /// The chance that the last renewal is older than this, at a random moment.
    double renewal_older_than(double age) const;

    double shortest_gap_ = 0;  ///< between two renewals
    double longest_gap_ = 0;
    std::vector<double> limits_;  ///< equally likely, in ascending order
};

}  // namespace lockstep::lease
