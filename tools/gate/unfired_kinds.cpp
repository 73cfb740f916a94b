#include "tools/gate/unfired_kinds.hpp"

#include "harness/report/unfired_faults.hpp"

#include <algorithm>

namespace lockstep::harness {
namespace {

/// A swarm without a list of kinds also draws those that cannot hit its service. The review judges
/// the listed faults.
bool asks_for(const scenario::Scenario& scenario, const std::string& name) {
    return scenario.swarm && std::ranges::any_of(scenario.swarm->kinds, [&](sim::FaultKind kind) {
               return sim::to_string(kind) == name;
           });
}

bool is_missing_from_all(const Batch& batch, const std::string& kind) {
    FaultTally all;
    for (const Tally& tally : batch.tallies) {
        const auto fault = tally.faults().find(kind);
        if (fault == tally.faults().end()) continue;
        if (fault->second.planned >= enough_to_see) return false;
        all += fault->second;
    }
    return all.planned >= enough_to_see && all.started == 0;
}

}  // namespace

std::vector<std::string> unfired_kinds(const Batch& batch, std::size_t subject,
                                       const scenario::Scenario& scenario) {
    const bool is_users =
        subject < batch.repeats.size() && is_users_scenario(batch.repeats[subject]);
    std::vector<std::string> kinds;
    for (const auto& [kind, fault] : batch.tallies[subject].faults()) {
        if (fault.started > 0) continue;
        if ((is_users && fault.planned >= enough_to_see && asks_for(scenario, kind)) ||
            (is_missing_from_all(batch, kind) && (!is_users || scenario.swarm)))
            kinds.push_back(kind);
    }
    return kinds;
}

}  // namespace lockstep::harness
