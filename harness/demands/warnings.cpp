#include "harness/demands/warnings.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/demands/faults.hpp"
#include "harness/demands/table.hpp"
#include "harness/meters/marks.hpp"
#include "harness/result/effects.hpp"
#include "harness/verdict/exercise.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/plan/run_length.hpp"
#include "sim/fault_traits.hpp"
#include "support/text/text.hpp"

#include <algorithm>

namespace lockstep::harness {
namespace {

std::vector<std::string> unworkable_settings(const Effects& effects) {
    std::vector<std::string> parts;
    for (const auto& [effect, excuse] : obstacles) {
        if (effects[effect] == 0) continue;
        const std::string runs =
            effects[Effect::Runs] == 1
                ? ""
                : fmt::format(" in {} of {} runs", text::grouped(effects[effect]),
                              text::grouped(effects[Effect::Runs]));
        parts.push_back(fmt::format("progress was not exercised{}{}, because {}. {}", runs,
                                    effects[Effect::Grants] == 0 ? ", and nobody got a lock" : "",
                                    row_of(excuse).reason, row_of(excuse).advice));
    }
    return parts;
}

bool has_demand(const Tally& tally, DemandKind kind) {
    return std::ranges::contains(tally.demands().list, kind, &Demand::kind);
}

/// Returns a warning if the user probably wrote `aim = "leader"` by mistake, and "" otherwise. That
/// aim hits the leading lock server. In an `election` workload, the user may have meant the elected
/// worker, which is `aim = "holder"`.
std::string mistaken_leader(const scenario::Scenario& scenario, const Tally& tally) {
    const scenario::Workload& workload = scenario.workload;
    if (workload.kind != scenario::WorkloadKind::Election || !workload.worker.empty() ||
        workload.protects_holders() || workload.served_within || workload.work_within ||
        !scenario.expect.empty() || !scenario.required_marks.empty() || scenario.swarm ||
        tally.failed() > 0 || tally.effects()[Effect::LeasesLost] > 0)
        return "";
    std::size_t mistaken = 0;
    for (std::size_t i = scenario.faults.size(); i-- > 0;) {
        const sim::Fault& fault = scenario.faults[i];
        if (names_worker(scenario, scenario::split(fault.aim.name)) ||
            names_worker(scenario, fault.peers) || fault.aim.by == sim::Aim::By::Trigger)
            return "";
        if (fault.aim.name == "leader" && !fault.is_failover) mistaken = i + 1;
    }
    if (mistaken == 0) return "";
    return fmt::format(
        "no fault hit a worker: in fault[{}], \"leader\" is the leading lock server. The elected "
        "worker is aim = \"holder\". To test that it outlasts a fault of the server, set "
        "workload.must_survive = true",
        mistaken);
}

}  // namespace

std::string warning_of(const Tally& tally) {
    using enum DemandKind;
    const Effects& effects = tally.effects();
    const auto in_all_runs = [&](Effect effect) {
        return effects[effect] > 0 && effects[effect] == effects[Effect::Runs];
    };
    std::vector<std::string> parts = unworkable_settings(effects);
    for (const DemandKind kind : {Operations, Survival, WaitLimit, WorkLimit})
        if (effects[Effect::Runs] > 0 && !has_demand(tally, kind) && !is_met({kind}, tally) &&
            (kind != Operations ||
             !std::ranges::contains(tally.demands().required_marks, "operation-failed")))
            parts.push_back(lack_text({kind}, tally));
    constexpr std::string_view or_demand = R"(. To demand that, add [[expect]] held = "LIVE-5")";
    if (in_all_runs(Effect::WaitsUnopposed))
        parts.push_back(fmt::format(
            "workload.served_within was not exercised, because no rival and no fault made a worker "
            "wait. Raise cluster.clients, or limit a takeover with workload.work_within{}",
            or_demand));
    if (in_all_runs(Effect::WorkUnopposed))
        parts.push_back(fmt::format(
            "workload.work_within was not exercised, because no holder crashed or lost its lock, "
            "and nothing else held up the work for long. Aim a fault at \"holder\"{}",
            or_demand));
    ExerciseTally exercise = tally.exercise();
    if (has_demand(tally, Rivals) && exercise.extremes.weakness == Weakness::NoRival)
        exercise.weak = 0;
    // Skipped ticks follow from the settings, so only whoever chose them is warned of those.
    if (!tally.demands().list.empty() && !tally.demands().compares_faults)
        exercise.skipped_ticks = 0;
    parts.push_back(exercise_warning(exercise, tally.demands(),
                                     tally.failed() > 0 || tally.intended_runs() > 0));
    std::erase(parts, "");
    return joined(parts, "; ");
}

std::vector<std::string> author_warnings(const scenario::Scenario& scenario, const Tally& tally,
                                         bool has_settled) {
    std::vector<std::string> all;
    if (!tally.demands().compares_faults || tally.effects()[Effect::Runs] == 0) return all;
    if (tally.failed() == 0 && tally.intended_runs() == 0)
        all.push_back(scenario::short_run_warning(scenario));
    for (std::uint32_t i = 0; i < scenario.faults.size(); ++i) {
        const sim::Fault& fault = scenario.faults[i];
        const FaultTrial trial = trial_of(i, tally);
        const FaultCount count = count_of_listed(i, tally);
        const bool is_demanded =
            has_settled && sim::effect_of(fault.kind) != sim::FaultEffect::WallClock;
        if (!trial.has_effect && trial.idle_runs > 0 && !is_demanded && !fault.may_be_harmless)
            all.push_back(idle_text(effect_demand(scenario, i), trial.idle_runs, tally));
        if (count.started > 0 && count.successors == 0 &&
            (tally.effects()[Effect::Failovers] == 0 || scenario.cluster.servers < 3) &&
            fault.aim.name == "leader" && sim::effect_of(fault.kind) == sim::FaultEffect::Crash &&
            tally.runs_with_mark(to_string(Mark::LeaderElected)) > 0 &&
            !(has_settled && fault.is_failover))
            all.push_back(lack_text(successor_demand(scenario, i), tally));
    }
    for (const sim::FaultKind kind : scenario.swarm.value_or(scenario::Swarm()).kinds)
        for (const FaultTrial& trial : tally.trials().faults)
            if (!trial.listed && trial.kind == sim::to_string(kind) && !trial.has_effect &&
                trial.idle_runs > 0)
                all.push_back(idle_text({.subject = fmt::format("swarm.kinds ({})", trial.kind),
                                         .advice = std::string(why_idle(scenario, kind, nullptr))},
                                        trial.idle_runs, tally));
    all.push_back(mistaken_leader(scenario, tally));
    std::erase(all, "");
    return all;
}

}  // namespace lockstep::harness
