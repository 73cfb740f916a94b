#include "tools/repro/shrink/changes.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/judge.hpp"
#include "harness/services.hpp"
#include "harness/services/unused_settings.hpp"
#include "properties/facts/property_traits.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "tools/repro/nearby_timing.hpp"
#include "tools/repro/shrink/candidates.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <set>
#include <string_view>
#include <utility>

namespace lockstep::repro {
namespace {

/// The order in which changes are told. Other keys only give the size and the length of the run.
constexpr std::array<std::string_view, 19> told_keys{"workload.mistake",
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
                                                     "cluster.message_cost",
                                                     "cluster.age",
                                                     "run.slack"};

std::size_t place_among_told(std::string_view key) {
    const auto fits = [key](std::string_view start) { return key.starts_with(start); };
    return static_cast<std::size_t>(std::ranges::find_if(told_keys, fits) - told_keys.begin());
}

scenario::Scenario auto_renewed(scenario::Scenario scenario) {
    scenario.lease.renew_every.reset();
    return scenario;
}

constexpr std::string_view service_table = "service_settings.";

/// Returns the value of the key, also if it is a default of the service.
std::string value_in(const Scenario& scenario, const std::string& key) {
    if (const auto value = scenario::value_of(scenario, key)) return *value;
    // A scenario leaves these out while they are zero.
    if (key == "cluster.message_cost") return "0s";
    if (key == "cluster.age") return "0";
    if (const harness::ServiceEntry* service = harness::find_service(scenario.service))
        for (const world::SettingFace& setting : service->face.settings)
            if (key == std::string(service_table) + setting.name) return setting.by_default;
    return "its default";
}

std::string default_in(const Scenario& scenario, const std::string& key) {
    Scenario plain;
    plain.service = scenario.service;
    return value_in(plain, key);
}

/// Returns the settings of the original run that a report may name, in their order.
std::vector<scenario::Field> told_settings(const Shrunk& shrunk) {
    // These keys say what is tested, and do not tune it.
    std::set<std::string> untold{"workload.worker"};
    for (const std::string& name : shrunk.engine_settings)
        untold.insert(std::string(service_table) + name);
    for (const Scenario* one : {&shrunk.original, &shrunk.scenario})
        for (const harness::UnusedSetting& unused : harness::unused_settings(*one, {}))
            untold.insert(unused.key);
    std::vector<scenario::Field> told = scenario::fields(shrunk.original);
    std::erase_if(told, [&](const scenario::Field& field) {
        return untold.contains(field.key) || place_among_told(field.key) == told_keys.size();
    });
    std::ranges::stable_sort(told, {}, [](const auto& one) { return place_among_told(one.key); });
    return told;
}

}  // namespace

ChangedSettings changed_settings(const Scenario& written, const Shrunk& shrunk) {
    ChangedSettings changes;
    for (const scenario::Field& field : told_settings(shrunk)) {
        const std::string now = value_in(shrunk.scenario, field.key);
        // "auto" only takes back what writing the run out has added.
        const bool is_usual_renewal =
            field.key == "lease.renew_every" && now == "auto" &&
            harness::resolve(auto_renewed(shrunk.original), shrunk.seed).renew_every ==
                shrunk.original.lease.renew_every;
        if (now == field.value || is_usual_renewal) continue;
        const bool is_main = field.value == value_in(written, field.key) &&
                             field.value != default_in(written, field.key) &&
                             place_among_told(field.key) <= place_among_told("workload.");
        (is_main ? changes.main : changes.minor)
            .push_back(fmt::format("{} {} to {}", field.key, field.value, now));
    }
    return changes;
}

std::vector<UnusualSetting> unusual_settings(const Shrunk& shrunk) {
    std::vector<UnusualSetting> all;
    for (const scenario::Field& field : told_settings(shrunk)) {
        const std::string now = value_in(shrunk.scenario, field.key);
        const std::string usual = default_in(shrunk.scenario, field.key);
        if (field.value == usual || now == usual) continue;
        UnusualSetting one{fmt::format("{} = {}", field.key, now), shrunk.original,
                           shrunk.scenario};
        const auto set_default = [&](Scenario& changed) {
            const Scenario before = changed;
            let_run_on(changed);
            return !scenario::set_value(changed, field.key, usual) && may_follow(before, changed);
        };
        if (set_default(one.original_with_default) && set_default(one.shrunk_with_default))
            all.push_back(std::move(one));
    }
    return all;
}

std::string dropped_violations(const Shrunk& shrunk) {
    // After a leader has lost committed entries, many checks of the service fail as a result.
    sim::SimTime entries_lost = sim::SimTime::never();
    for (const properties::Violation& violation : shrunk.original_violations)
        if (violation.id == properties::PropertyId::Raft4 &&
            violation.id == shrunk.fingerprint.property)
            entries_lost = violation.at;
    std::vector<std::string> names;
    for (const properties::Violation& violation : shrunk.original_violations) {
        if (violation.at >= entries_lost &&
            properties::traits_of(violation.id).topic != properties::Topic::Resource)
            continue;
        const auto& reports = shrunk.outcome.reports;
        const auto now = std::ranges::find(reports, violation.id, &properties::Report::id);
        if (violation.id == shrunk.fingerprint.property || (now != reports.end() && now->first))
            continue;
        const std::string code(properties::code_of(violation.id));
        const std::string name = harness::failure_name(violation.id, violation.kind);
        names.push_back(name.ends_with(code) ? code : fmt::format("{} ({})", code, name));
    }
    if (names.empty()) return "";
    return fmt::format("the original run also violates {}, but the shrunk run does not",
                       joined(names));
}

}  // namespace lockstep::repro
