#include "harness/verdict/untested_checks.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/effects.hpp"
#include "support/text/text.hpp"

#include <vector>

namespace lockstep::harness {

namespace {

std::vector<std::string> unworkable_settings(const Effects& effects) {
    std::vector<std::string> parts;
    for (const auto& [effect, excuse] : obstacles) {
        if (effects[effect] == 0) continue;
        const std::string runs = effects[Effect::Runs] == 1
                                     ? ""
                                     : fmt::format(" in {} of {} runs", grouped(effects[effect]),
                                                   grouped(effects[Effect::Runs]));
        parts.push_back(fmt::format("progress was not exercised{}{}, because {}. {}", runs,
                                    effects[Effect::Grants] == 0 ? ", and nobody got a lock" : "",
                                    row_of(excuse).reason, row_of(excuse).advice));
    }
    return parts;
}

}  // namespace

std::string with_untested_checks(const Effects& effects, const std::string& warning) {
    const auto in_all_runs = [&](Effect effect) {
        return effects[effect] > 0 && effects[effect] == effects[Effect::Runs];
    };
    std::vector<std::string> parts = unworkable_settings(effects);
    if (effects[Effect::WaitsCutShort] > 0)
        parts.emplace_back(
            "the run ended too soon to show an idle holder for workload.must_survive, or a wait "
            "beyond workload.served_within. Set run.quiet higher, or to auto");
    if (in_all_runs(Effect::WaitsGivenUp))
        parts.emplace_back(
            "workload.served_within could not fail, because the workers give up each wait before "
            "that limit. Lower it, or choose another workload.kind");
    if (in_all_runs(Effect::WaitsUnopposed))
        parts.emplace_back(
            "workload.served_within was not exercised, because no rival and no fault made a worker "
            "wait. Raise cluster.clients, or limit a takeover with workload.work_within");
    if (effects[Effect::WorkCutShort] > 0)
        parts.emplace_back(
            "the run ended too soon to show a time without work beyond workload.work_within. Set "
            "run.quiet higher, or to auto");
    if (in_all_runs(Effect::WorkUnopposed))
        parts.emplace_back(
            "workload.work_within was not exercised, because no holder crashed or lost its lock, "
            "and nothing else held up the work for long. Aim a fault at \"holder\"");
    if (in_all_runs(Effect::HoldsUnopposed))
        parts.emplace_back(
            "workload.must_survive was not exercised, because no fault put a healthy holder at "
            "risk. A paused or crashed holder is not healthy. Aim a fault at the servers or at "
            "the links to them, and let workload.hold outlast it");
    if (in_all_runs(Effect::HoldsWithoutLock))
        parts.emplace_back(
            "workload.must_survive could not fail, because this service has no lock to lose");
    if (!warning.empty()) parts.push_back(warning);
    return joined(parts, "; ");
}

}  // namespace lockstep::harness
