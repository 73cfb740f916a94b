#include "sim/fault_parts.hpp"

#include <algorithm>

namespace lockstep::sim {
namespace {

bool are_on_one_side(const Fault& one, const Fault& other) {
    if (one.kind != other.kind || one.start != other.start || one.aim == other.aim) return false;
    const auto spares = [](const Fault& fault, const Aim& aim) {
        return std::ranges::contains(fault.peers, "!" + aim.name) ||
               (aim.name.starts_with("worker-") && std::ranges::contains(fault.peers, "!clients"));
    };
    if (!spares(one, other.aim) || !spares(other, one.aim)) return false;
    // Two faults on the same side of a partition each exclude the other's target from their peers.
    // For example, the fault on n1 lists "!n2", and the fault on n2 lists "!n1". Apart from these
    // names, the two faults must be equal.
    const auto without_both = [&](Fault fault) {
        fault.aim = {};
        std::erase(fault.peers, "!" + one.aim.name);
        std::erase(fault.peers, "!" + other.aim.name);
        return fault;
    };
    return without_both(one) == without_both(other);
}

}  // namespace

FaultParts parts_of(const FaultPlan& plan, std::size_t position) {
    FaultParts parts{position, position + 1};
    if (position >= plan.size()) return parts;
    while (parts.begin > 0 && are_on_one_side(plan[parts.begin - 1], plan[parts.begin]))
        --parts.begin;
    while (parts.end < plan.size() && are_on_one_side(plan[parts.end - 1], plan[parts.end]))
        ++parts.end;
    return parts;
}

std::vector<FaultParts> parts_of_each(const FaultPlan& plan) {
    std::vector<FaultParts> all;
    while (all.size() < plan.size()) {
        const FaultParts parts = parts_of(plan, all.size());
        all.resize(parts.end, parts);
    }
    return all;
}

std::size_t count_whole_faults(const FaultPlan& plan) {
    std::size_t count = 0;
    for (std::size_t next = 0; next < plan.size(); next = parts_of(plan, next).end) ++count;
    return count;
}

}  // namespace lockstep::sim
