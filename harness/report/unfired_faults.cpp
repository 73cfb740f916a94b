#include "harness/report/unfired_faults.hpp"

#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/own_worker.hpp"

#include <algorithm>

namespace lockstep::harness {

bool is_users_scenario(const Repeat& repeat) {
    if (is_scenario_path(repeat.scenario) || own_worker(repeat.scenario) != nullptr) return true;
    const auto sets = [&](std::string_view key) {
        return std::ranges::any_of(repeat.sets,
                                   [key](const std::string& set) { return set.starts_with(key); });
    };
    return sets("fault[") || (tests_only_lockstep() && !repeat.sets.empty() && !sets("service="));
}

std::vector<std::string> unfired_warnings(const Batch& batch) {
    std::vector<std::string> warnings;
    for (std::size_t i = 0; i < std::min(batch.tallies.size(), batch.repeats.size()); ++i) {
        if (!is_users_scenario(batch.repeats[i])) continue;
        const std::vector<FaultCount>& faults = batch.tallies[i].written_faults();
        for (std::size_t k = 0; k < faults.size(); ++k)
            if (faults[k].started == 0)
                warnings.push_back(fmt::format(
                    "{}: fault[{}] ({}) never fired in {} run{}. Check its aim, its time and its "
                    "`when`. An aim such as \"holder\" misses if nobody has that role during the "
                    "fault",
                    batch.tallies[i].scenario(), k + 1, faults[k].kind, grouped(faults[k].planned),
                    faults[k].planned == 1 ? "" : "s"));
    }
    return warnings;
}

}  // namespace lockstep::harness
