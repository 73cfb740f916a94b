#include "tools/repro/shrink/changes.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/judge.hpp"
#include "harness/services.hpp"
#include "scenarios/moves.hpp"
#include "scenarios/scenario_fields.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <string_view>

namespace lockstep::harness {
namespace {

/// The order in which changes are told. Other keys only give the size and the length of the run.
constexpr std::array<std::string_view, 17> told_keys{"workload.mistake",
                                                     "lease.",
                                                     "workload.kind",
                                                     "resource.",
                                                     "service_settings.",
                                                     "workload.",
                                                     "network.",
                                                     "disk.",
                                                     "raft.",
                                                     "limits.",
                                                     "cluster.sessions",
                                                     "cluster.shards",
                                                     "cluster.rude_clients",
                                                     "cluster.zones",
                                                     "cluster.timer_resolution",
                                                     "cluster.mixed_settings",
                                                     "run.slack"};

std::size_t place_among_told(std::string_view key) {
    const auto fits = [key](std::string_view start) { return key.starts_with(start); };
    return static_cast<std::size_t>(std::ranges::find_if(told_keys, fits) - told_keys.begin());
}

scenario::Scenario auto_renewed(scenario::Scenario scenario) {
    scenario.lease.renew_every.reset();
    return scenario;
}

}  // namespace

std::vector<std::string> changed_settings(const Shrunk& shrunk) {
    std::vector<scenario::Field> before = scenario::fields(shrunk.original);
    std::ranges::stable_sort(before, {}, [](const auto& one) { return place_among_told(one.key); });
    std::vector<std::string> changes;
    for (const scenario::Field& field : before) {
        const std::string now =
            scenario::value_of(shrunk.scenario, field.key).value_or("its default");
        // "auto" only takes back what writing the run out has added.
        const bool is_usual_renewal =
            field.key == "lease.renew_every" && now == "auto" &&
            harness::resolve(auto_renewed(shrunk.original), shrunk.seed).renew_every ==
                shrunk.original.lease.renew_every;
        if (now == field.value || is_usual_renewal ||
            place_among_told(field.key) == told_keys.size() ||
            field.key == fmt::format("service_settings.{}", scenario::moves_setting))
            continue;
        changes.push_back(fmt::format("{} {} to {}", field.key, field.value, now));
    }
    return changes;
}

std::string dropped_violations(const Shrunk& shrunk) {
    std::vector<std::string> names;
    for (const properties::Violation& violation : shrunk.original_violations) {
        const auto& reports = shrunk.outcome.reports;
        const auto now = std::ranges::find(reports, violation.id, &properties::Report::id);
        if (violation.id == shrunk.fingerprint.property || (now != reports.end() && now->first))
            continue;
        const std::string code(properties::code_of(violation.id));
        const std::string name = failure_name(violation.id, violation.kind);
        names.push_back(name.ends_with(code) ? code : fmt::format("{} ({})", code, name));
    }
    if (names.empty()) return "";
    return fmt::format("the original run also violates {}, but the shrunk run does not",
                       joined(names));
}

}  // namespace lockstep::harness
