#include "harness/report/batch_unchecked.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"

#include <algorithm>
#include <cstddef>

namespace lockstep::harness {
namespace {

std::vector<std::string> demands_without_runs(const Demands& demands) {
    std::vector<std::string> all;
    all.reserve(demands.required_marks.size() + demands.violated.size() + demands.held.size());
    for (const std::string& mark : demands.required_marks)
        all.push_back(fmt::format("mark '{}' is reached", mark));
    for (const properties::PropertyId id : demands.violated)
        all.push_back(fmt::format("{} is violated as intended", properties::code_of(id)));
    for (const properties::PropertyId id : demands.held)
        all.push_back(fmt::format("{} holds", properties::code_of(id)));
    return all;
}

/// Says in one sentence what unchecked_demands() and unchecked_together() list.
std::string too_few_runs(const Batch& batch) {
    const auto idle = std::ranges::count(batch.tallies, 0U, &Tally::runs);
    if (idle > 0) return fmt::format("{} of {} scenarios had no run", idle, batch.tallies.size());
    return "too few runs to tell if each fault and check comes often enough (--verbose lists them)";
}

}  // namespace

std::string share_demand(properties::PropertyId id, Ppm share) {
    return fmt::format("{} is judged in {:g}% of runs", properties::code_of(id),
                       static_cast<double>(share.value) / 10'000);
}

std::vector<std::string> unchecked_demands(const Tally& tally) {
    std::vector<std::string> all;
    const auto add = [&](const std::vector<std::string>& demands, const std::string& why) {
        if (!demands.empty()) all.push_back(fmt::format("that {} ({})", joined(demands), why));
    };
    if (tally.runs() == 0) add(demands_without_runs(tally.demands()), "no run has finished");
    std::vector<std::string> shares;
    if (tally.runs() < runs_for_a_share)
        for (const auto& [id, share] : tally.demands().minimum_share)
            shares.push_back(share_demand(id, share));
    add(shares, fmt::format("a share needs {} runs, not {}", runs_for_a_share, tally.runs()));
    std::vector<std::string> faults;
    for (const auto& [kind, fault] : tally.faults())
        if (fault.planned > 0 && fault.planned < enough_to_see && fault.started == 0)
            faults.push_back(fmt::format("fault {} fires", kind));
    add(faults, fmt::format("never fired, but planned fewer than {} times", enough_to_see));
    return all;
}

std::vector<std::string> unchecked_together(const Batch& batch) {
    const auto too_few = [](const Tally& tally) { return tally.runs() < enough_to_see; };
    if (!batch.whole_catalogue || std::ranges::none_of(batch.tallies, too_few)) return {};
    return {fmt::format("that each kind of fault fires (this needs {} runs of each scenario)",
                        enough_to_see)};
}

std::string unchecked_text(const Batch& batch, const Printing& how) {
    if (batch.shard) return "";
    std::vector<std::string> lines;
    for (const std::string& demand : unchecked_together(batch))
        lines.push_back("all scenarios: " + demand);
    for (const Tally& tally : batch.tallies)
        for (const std::string& demand : unchecked_demands(tally))
            lines.push_back(tally.scenario() + ": " + demand);
    if (!how.verbose && !lines.empty())
        return fmt::format("  {}  {}\n", how.paint(Tone::Warn, "note     "),
                           wrapped(too_few_runs(batch), 13, how.width));
    std::string out;
    for (const std::string& line : lines)
        out += how.paint(Tone::Warn, "not checked  ") + wrapped(line, 13, how.width) + "\n";
    return out;
}

}  // namespace lockstep::harness
