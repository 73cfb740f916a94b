#include "tools/gate/promise_risks.hpp"

#include "core/base/format.hpp"
#include "harness/result/effects.hpp"
#include "tools/gate/gate_verdict.hpp"

#include <algorithm>
#include <tuple>

namespace lockstep::gate {

std::vector<std::string> fencing_warnings(const GateReport& report) {
    std::vector<std::string> warnings;
    for (const RunCounts& counts : report.run_counts) {
        if (!has_own_verdict(report, counts) || counts.failed > 0) continue;
        if (!harness::fencing_never_acted(harness::promise_counts(
                tallies_of(report, counts), properties::PromiseId::ExclusionUnderFencing)))
            continue;
        warnings.push_back(fmt::format(
            "{}fencing never had to act, because no write came late. To test it, add the fault "
            R"({{ kind = "pause", aim = "trigger", when.point = "before-write", at = "0s", for = "{}" }})",
            report.run_counts.size() > 1 ? counts.subject + ": " : "",
            sim::to_string(counts.takeover * 2)));
    }
    return warnings;
}

void add_minimums_of_promises(GateReport& report) {
    using enum properties::PromiseId;
    // At least 1 run in 50 must have a late write, and 1 in 50 a lock that outlives its leader. A
    // correct build reaches several times that rate, so it will not fall short by chance.
    constexpr std::uint64_t one_run_in = 50;
    const auto core = std::ranges::find(report.run_counts, TestedCode::Core, &RunCounts::code);
    if (!report.all.whole_catalogue || core == report.run_counts.end() ||
        verdict_of(report).status() >= harness::Status::Undecided)
        return;
    const std::vector<harness::Tally> tallies = tallies_of(report, *core);
    const std::uint64_t runs = harness::effects_of(tallies)[harness::Effect::RunsWithRiskCounts];
    for (const auto& [id, risk, name] :
         {std::tuple(ExclusionUnderFencing, harness::Effect::RunsWithLateWrite,
                     "fencing had to act"),
          std::tuple(NoLostGrant, harness::Effect::RunsWithGrantAtRisk,
                     "a grant outlived its leader")})
        report.minimums.push_back({"", Feat::Risk, name, runs,
                                   harness::promise_counts(tallies, id).of_held[risk],
                                   std::max<std::uint64_t>(runs / one_run_in, 1)});
}

}  // namespace lockstep::gate
