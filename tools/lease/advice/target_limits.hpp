#pragma once

#include "tools/lease/advice/wants.hpp"

#include <cstddef>
#include <vector>

namespace lockstep::lease {

/// True if a long lease misses this target. A short lease misses the others.
bool limits_waits(const Want& want);

/// Finds out by simulation which leases meet the targets.
class TargetLimits {
public:
    TargetLimits(const SweepPlan& plan, const std::vector<Want>& wants);

    /// The settings from `first` on are long enough, and those before `end` are short enough.
    struct Range {
        std::size_t first = 0;
        std::size_t end = 0;
    };
    /// `chain` has settings of one shape, in the order of their leases.
    Range of(const std::vector<SettingResult>& chain);

private:
    SweepPlan trial_;
    SweepPlan calm_trial_;  ///< without stops
    std::vector<Want> of_waits_;
    std::vector<Want> others_;
};

}  // namespace lockstep::lease
