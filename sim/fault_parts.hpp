#pragma once

#include "sim/fault.hpp"

#include <cstddef>

/// Groups the entries of a plan that make up one partition, so that reports show them as one fault.
/// An entry has only one target. So cutting off a, b and c together takes three consecutive
/// entries, called parts. The part for a cuts it off from all its peers except b and c.
namespace lockstep::sim {

/// The range [begin, end) of indexes into a FaultPlan.
struct FaultParts {
    std::size_t begin = 0;
    std::size_t end = 0;

    std::size_t size() const { return end - begin; }
    bool contains(std::size_t position) const { return begin <= position && position < end; }
};

/// Returns all parts of the fault at this position. Most faults have only one.
FaultParts parts_of(const FaultPlan& plan, std::size_t position);
/// Returns the number of faults in the plan. All parts of a partition count as one fault.
std::size_t count_whole_faults(const FaultPlan& plan);

}  // namespace lockstep::sim
