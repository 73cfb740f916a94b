#pragma once

#include "extras/advisor/advice/wants.hpp"

#include <cstddef>
#include <span>
#include <vector>

namespace lockstep::advisor {

/// True if a long lease misses this target. A short lease misses the others.
bool limits_waits(const lease::Want& want);

/// Finds out by simulation which leases meet the targets.
class TargetLimits {
public:
    TargetLimits(const SweepPlan& plan, const std::vector<lease::Want>& wants);

    /// Settings of one shape. Each has longer takeovers than the one before, and survives more.
    using Chain = std::span<const SettingResult>;
    /// Returns how many settings at the start of the chain meet the targets for waits.
    std::size_t count_quick(Chain chain);
    /// Returns how many settings at the start of the chain miss one of the other targets.
    std::size_t count_too_short(Chain chain);
    bool is_long_enough(const SettingResult& one);

private:
    SweepPlan trial_;
    SweepPlan calm_trial_;  ///< without stops
    std::vector<lease::Want> of_waits_;
    std::vector<lease::Want> others_;
};

}  // namespace lockstep::advisor
