#pragma once

#include "sim/fault.hpp"

#include <cstddef>
#include <vector>

/// Groups the plan entries of one network partition, so that reports show them as one fault. Each
/// entry has only one target, so cutting off {n1, n2} takes two consecutive entries, called parts.
/// One part cuts n1 off from its peers except n2. The other cuts n2 off from its peers except n1.
namespace lockstep::sim {

/// The range [begin, end) of indexes into a FaultPlan.
struct FaultParts {
    std::size_t begin = 0;
    std::size_t end = 0;

    std::size_t size() const { return end - begin; }
    bool contains(std::size_t position) const { return begin <= position && position < end; }
};

/// Returns the range of plan entries that form one fault together with `plan[position]`. Only a
/// partition has more than one entry.
FaultParts parts_of(const FaultPlan& plan, std::size_t position);
/// The same for each position. A partition of a fleet has thousands of entries.
std::vector<FaultParts> parts_of_each(const FaultPlan& plan);
/// Returns the number of faults in the plan. All entries of one partition count as one fault.
std::size_t count_whole_faults(const FaultPlan& plan);

}  // namespace lockstep::sim
