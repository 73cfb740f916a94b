#pragma once

#include "sim/fault.hpp"

#include <cstddef>

/// A link fault has only one target. So a partition with three processes on one side becomes three
/// consecutive faults in the plan, and each excludes the other two targets from its peers. The user
/// wrote one fault, so reports count and describe these parts as one.
namespace lockstep::sim {

/// Positions in a plan, from `begin` to before `end`.
struct FaultParts {
    std::size_t begin = 0;
    std::size_t end = 0;

    std::size_t size() const { return end - begin; }
    bool contains(std::size_t position) const { return begin <= position && position < end; }
};

/// Returns all parts of the fault at this position. Most faults have only one.
FaultParts parts_of(const FaultPlan& plan, std::size_t position);
/// Counts each partition once.
std::size_t count_whole_faults(const FaultPlan& plan);

}  // namespace lockstep::sim
