#pragma once

#include "tools/lease/month/cells.hpp"
#include "tools/lease/settings/statistics.hpp"

#include <map>
#include <span>

namespace lockstep::lease::month {

/// A figure is a weighted sum of the interruptions, and of the blocked and stalled seconds.
struct Weights {
    double interruption = 0;
    double blocked = 0;
    double stalled = 0;
    bool counts_unproven = false;  ///< the interval allows for Cell::is_unproven
};

/// How many slots each cell should have in all, and how many censuses the fleet.
struct Wishes {
    std::map<std::size_t, std::uint64_t> slots;
    std::uint64_t censuses = 0;
};

/// Estimates the month of one fleet from its samples.
class Estimator {
public:
    /// `census_effort` is what one more census costs, in the unit of RowTimes::effort.
    Estimator(const std::vector<Cell>& cells, const FaultFree& fault_free, double census_effort)
        : cells_(cells), fault_free_(fault_free), census_effort_(census_effort) {}

    /// The interval has no upper end while a cell is still unknown.
    Estimate sum(std::span<const Term> terms, const Weights& weights) const;
    /// Raises `wishes` to what brings the interval within `error` on both sides, at the least cost.
    void narrow(std::span<const Term> terms, const Weights& weights, double error,
                Wishes& wishes) const;

private:
    struct Mean {
        double value = 0;
        double variance = 0;  ///< of that value
    };
    Mean mean_of(std::size_t cell, const Weights& weights) const;
    /// The same for a month, and for all workers of the role.
    Mean part_of(const Term& term, const Weights& weights) const;
    double variance_of_censuses(std::span<const Term> terms, const Weights& weights) const;

    const std::vector<Cell>& cells_;
    const FaultFree& fault_free_;
    double census_effort_;
};

}  // namespace lockstep::lease::month
