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

std::string unfired_text(std::size_t listed, std::string_view kind, std::uint64_t runs) {
    return fmt::format(
        "fault[{}] ({}) never fired in {}. Check its aim, its time and its `when`. An aim such as "
        "\"holder\" misses if nobody has that role during the fault",
        listed + 1, kind, counted(runs, "run"));
}

std::vector<std::string> unfired_warnings(const Batch& batch, bool with_judged) {
    std::vector<std::string> warnings;
    for (std::size_t i = 0; i < std::min(batch.tallies.size(), batch.repeats.size()); ++i) {
        const Tally& tally = batch.tallies[i];
        if (!is_users_scenario(batch.repeats[i])) continue;
        const std::vector<FaultCount>& faults = tally.written_faults();
        for (std::size_t k = 0; k < faults.size(); ++k)
            if (faults[k].started == 0 &&
                (with_judged || !tally.review().judged_kinds.contains(faults[k].kind)))
                warnings.push_back(tally.scenario() + ": " +
                                   unfired_text(k, faults[k].kind, faults[k].planned));
    }
    return warnings;
}

}  // namespace lockstep::harness
