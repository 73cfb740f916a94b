#pragma once

#include "tools/lease/month/estimator.hpp"
#include "tools/lease/month/month.hpp"

namespace lockstep::lease::month {

/// What belongs to one row, beside the samples in its cells.
struct RowSamples {
    std::vector<Term> terms;  ///< empty until the pilot is planned
    std::uint64_t renewals = 0;
    double fault_free_seconds = 0;
    std::uint64_t uncaused_interruptions = 0;

    void add(const Findings& findings);
};

/// Turns the samples of a row into its month, and says which further ones it needs.
struct RowEstimator {
    Estimator estimator;
    const std::vector<Cell>& cells;
    const FaultFree& fault_free;
    const Fleet& fleet;
    const RowTimes& times;
    const RowSamples& samples;
    const MonthQuestion& question;

    RowMonth month() const;
    /// The seconds from the crash of a wanted holder until the next one works, in ascending order.
    std::vector<double> takeovers() const;
    /// Returns why the row has no price, or "".
    std::string refusal() const;
    void add_wishes(Wishes& wishes) const;
};

/// Refuses the first target that the month of this fleet has no figure for.
Result<void> check_targets(const Fleet& fleet, const std::vector<Want>& wants);

}  // namespace lockstep::lease::month
