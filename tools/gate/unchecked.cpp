#include "tools/gate/unchecked.hpp"

#include "core/base/format.hpp"
#include "harness/report/batch_unchecked.hpp"

#include <algorithm>

namespace lockstep::harness {
namespace {

/// "LOCK-3 judged in chaos (needs more runs)"
std::string too_rare_text(const Minimum& minimum) {
    return fmt::format("{} in {} (needs more runs)",
                       minimum.feat == Feat::Judged
                           ? minimum.name + " judged"
                           : fmt::format("{} {}", to_string(minimum.feat), minimum.name),
                       minimum.scenario.empty() ? "all scenarios" : minimum.scenario);
}

/// Without a measured rate, the gate demands one run in place of the scenario's share.
void add_unmeasured_shares(const GateReport& report, const Tally& tally,
                           std::vector<std::string>& all) {
    for (const auto& demand : tally.demands().minimum_share) {
        const auto stands_in = [&](const Minimum& minimum) {
            return minimum.feat == Feat::Judged && minimum.least > 0 && minimum.rate <= 0 &&
                   minimum.scenario == tally.scenario() &&
                   minimum.name == properties::code_of(demand.first);
        };
        if (std::ranges::any_of(report.minimums, stands_in))
            all.push_back(fmt::format("that {} of {} (without --rates, one run is enough)",
                                      share_demand(demand.first, demand.second), tally.scenario()));
    }
}

}  // namespace

std::vector<std::string> unchecked_demands(const GateReport& report) {
    std::vector<std::string> all;
    // A gate that stopped at a failure vouches for nothing, and the list would hide that failure.
    const auto never_ran = [](const Tally& tally) { return tally.runs() == 0; };
    const bool stopped =
        report.stopped_at_failure || std::ranges::any_of(report.all.tallies, never_ran);
    if (stopped && verdict_of(report).has_failed()) return all;
    for (const Tally& tally : report.all.tallies) {
        add_unmeasured_shares(report, tally, all);
        if (tally.runs() > 0) continue;  // otherwise it has no minimums
        for (const std::string& demand : unchecked_demands(tally))
            all.push_back(tally.scenario() + ": " + demand);
    }
    for (const bool of_faults : {false, true})
        for (const Minimum* minimum : not_demanded(report))
            if ((minimum->feat == Feat::Fault) == of_faults) all.push_back(too_rare_text(*minimum));
    for (const Tally& tally : report.all.tallies)
        for (const std::string& demand : tally.demands().not_required)
            all.push_back(tally.scenario() + ": " + demand);
    return all;
}

std::string unchecked_text(const GateReport& report, std::size_t width) {
    std::string out;
    for (const std::string& demand : unchecked_demands(report))
        out += "not checked  " + wrapped(demand, 13, width) + "\n";
    return out;
}

}  // namespace lockstep::harness
