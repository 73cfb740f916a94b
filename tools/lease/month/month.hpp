#pragma once

#include "tools/lease/month/samples.hpp"
#include "tools/lease/settings/statistics.hpp"
#include "tools/lease/settings/targets.hpp"

#include <optional>
#include <string>
#include <vector>

/// What a lease costs a fleet in a month. docs/which-lease.md explains the figures.
namespace lockstep::lease::month {

struct MonthFigures {
    Estimate interruptions;
    Estimate blocked;  ///< in seconds, like the next two
    Estimate stalled;
    Estimate cost;
};

struct CellMonth {
    std::size_t fault = 0;  ///< its position in Scenario::faults
    Role role = Role::Idle;
    Duration shortest;
    Duration longest;
    std::size_t samples = 0;
    double incidents = 0;  ///< in a month
    MonthFigures figures;
};

enum class Proof : std::uint8_t { Met, Missed, Open };

struct RowMonth : MonthFigures {
    /// The cost without the pauses that it survives. Other rows share the error of those.
    Estimate own_cost = {};
    std::vector<CellMonth> cells = {};
    Duration survived = {};                 ///< the longest pause that can interrupt no holder
    std::optional<Estimate> takeover = {};  ///< the mean, in seconds
    std::optional<Estimate> renewals = {};  ///< of the fleet, in a second
    std::vector<Proof> targets = {};        ///< for each --want
    bool is_chosen = false;

    bool is_known() const { return cost.interval.high < unbounded; }
};

struct MonthQuestion {
    std::vector<Want> wants = {};
    double loss_cost_s = default_loss_cost_s;
    std::uint64_t seed = 1;
};

}  // namespace lockstep::lease::month
