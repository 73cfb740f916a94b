#include "harness/services/unused_settings.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

namespace lockstep::harness {
namespace {

using scenario::Resolved;
using scenario::Scenario;
using scenario::WorkloadKind;

constexpr std::string_view own_table = "service_settings.";

bool is_in_sets(const std::vector<std::string>& sets, const std::string& key) {
    return std::ranges::any_of(sets,
                               [&](const std::string& set) { return set.starts_with(key + "="); });
}

bool is_drawn_key(const Scenario& scenario, const std::string& key) {
    return std::ranges::contains(scenario.draws, key, &scenario::Choice::key);
}

/// Returns the keys that are drawn, or that differ from their defaults.
std::set<std::string> chosen_keys(const Scenario& scenario, const std::vector<std::string>& sets) {
    static const std::vector<scenario::Field> defaults = scenario::fields(Scenario());
    std::set<std::string> keys;
    for (const scenario::Field& field : scenario::fields(scenario)) {
        const auto usual = std::ranges::find(defaults, field.key, &scenario::Field::key);
        if (usual == defaults.end() || usual->value != field.value) keys.insert(field.key);
    }
    for (const scenario::Choice& choice : scenario.draws) keys.insert(choice.key);
    // Whoever tries fencing as a repair sets the default.
    if (is_in_sets(sets, "resource.fencing")) keys.insert("resource.fencing");
    if (!scenario.repro) return keys;
    // A repro writes the usual renewal out, and keeps these keys even if it does not need them.
    std::erase_if(keys, [&](const std::string& key) {
        const bool is_left_over = key == "lease.ttl" || key == "resource.fencing" ||
                                  key == "raft.tail_entries" || key.starts_with(own_table) ||
                                  key.starts_with("workload.") ||
                                  (key == "lease.renew_every" &&
                                   scenario.lease.renew_every == scenario.lease.ttl.max / 3);
        return is_left_over && !is_in_sets(sets, key);
    });
    return keys;
}

template <WorkloadKind... kinds>
bool has_workload(const Resolved& settings) {
    return !settings.workload.worker.empty() || ((settings.workload.kind == kinds) || ...);
}

const std::vector<world::KeyCondition>& workload_conditions() {
    using enum WorkloadKind;
    static const std::vector<world::KeyCondition> all{
        {"resource.fencing", "the resource store",
         [](const Resolved& settings) {
             return !settings.workload.worker.empty() ||
                    settings.fencing == scenario::Fencing::None ||
                    settings.resource == scenario::ResourceKind::Store;
         }},
        {"workload.period", "the workload election, cron or herd",
         has_workload<Election, Cron, Herd>},
        {"workload.writes", "the workload append", has_workload<Append>},
        {"workload.drain", "the workload drain", has_workload<Drain>},
        {"workload.stop_every", "the workload drain", has_workload<Drain>},
        {"workload.locks_at_once", "the workload many_locks", has_workload<ManyLocks>}};
    return all;
}

bool holds_with_some_seed(const world::KeyCondition& condition, const Scenario& scenario) {
    const std::uint64_t seeds = scenario.draws.empty() ? 8 : 200;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed)
        if (condition.holds(harness::resolve(scenario, seed))) return true;
    return false;
}

/// Returns "" if the key has an effect.
std::string why_unused(const std::string& key, const Scenario& scenario,
                       const ServiceEntry& service) {
    const world::ServiceFace& face = service.face;
    if (const auto alias = std::ranges::find(face.aliases, key, &world::KeyAlias::key);
        alias != face.aliases.end())
        return fmt::format("{}{} is set, too, and wins", own_table, alias->setting);
    if (!uses_key(face, key)) return fmt::format("the service {} does not use it", service.name);
    for (const auto* conditions : {&face.conditions, &workload_conditions()})
        for (const world::KeyCondition& condition : *conditions)
            if (condition.key == key && !holds_with_some_seed(condition, scenario))
                return "it needs " + condition.needs;
    return "";
}

/// The settings of services write "0s" for the words "off" and "auto".
std::string as_own_value(const std::string& value) {
    return value == "off" || value == "auto" ? "0s" : value;
}

void move_key(Scenario& scenario, const std::string& key, const std::string& own) {
    std::erase_if(scenario.draws,
                  [&](const scenario::Choice& choice) { return choice.key == own; });
    const auto drawn = std::ranges::find(scenario.draws, key, &scenario::Choice::key);
    if (drawn == scenario.draws.end()) {
        (void)scenario::set_value(scenario, own,
                                  as_own_value(scenario::value_of(scenario, key).value_or("")));
    } else {
        drawn->key = own;
        std::ranges::transform(drawn->values, drawn->values.begin(), as_own_value);
    }
    (void)scenario::set_value(scenario, key, scenario::value_of(Scenario(), key).value_or(""));
    for (scenario::Expectation& expected : scenario.expect) {
        if (expected.when_key != key) continue;
        expected.when_key = own;
        expected.when_value = as_own_value(expected.when_value);
    }
}

}  // namespace

bool uses_key(const world::ServiceFace& face, std::string_view key) {
    const std::string_view table = key.substr(0, key.find('.'));
    if (!face.keys || (table != "lease" && table != "raft" && table != "limits")) return true;
    return std::ranges::any_of(*face.keys,
                               [&](const std::string& own) { return own == key || own == table; });
}

Result<void> adopt_common_keys(Scenario& scenario, const std::vector<std::string>& sets,
                               const std::function<bool(std::string_view)>& is_in_file) {
    const ServiceEntry* service = find_service(scenario.service);
    if (service == nullptr) return {};
    for (const auto& [key, setting] : service->face.aliases) {
        const std::string own = std::string(own_table) + setting;
        const bool own_in_file = scenario::value_of(scenario, own) || is_drawn_key(scenario, own);
        const bool in_file =
            chosen_keys(scenario, {}).contains(key) || (!scenario.repro && is_in_file(key));
        if (is_in_sets(sets, own) || !(is_in_sets(sets, key) || (in_file && !own_in_file)))
            continue;
        move_key(scenario, key, own);
        if (const auto checked = check_service(scenario);
            !checked && checked.error().key.ends_with(own))
            return Error{fmt::format("{}: {}, with the service {}", key, checked.error().message,
                                     service->name),
                         {}};
    }
    return {};
}

std::vector<UnusedSetting> unused_settings(const Scenario& scenario,
                                           const std::vector<std::string>& sets) {
    std::vector<UnusedSetting> unused;
    const ServiceEntry* service = find_service(scenario.service);
    if (service == nullptr) return unused;
    for (const std::string& key : chosen_keys(scenario, sets))
        if (std::string why = why_unused(key, scenario, *service); !why.empty())
            unused.push_back({key, std::move(why)});
    return unused;
}

std::vector<std::string> unused_warnings(std::span<const Scenario> scenarios,
                                         const std::vector<std::string>& sets) {
    std::vector<std::pair<UnusedSetting, std::vector<std::string>>> found;
    for (const Scenario& scenario : scenarios)
        for (const UnusedSetting& unused : unused_settings(scenario, sets)) {
            auto same = std::ranges::find(found, unused, [](const auto& one) { return one.first; });
            if (same == found.end()) same = found.insert(same, {unused, {}});
            same->second.push_back(scenario.name);
        }
    std::vector<std::string> warnings;
    for (const auto& [unused, names] : found) {
        std::string place;
        if (names.size() < scenarios.size())
            place = names.size() > 2 ? fmt::format(" in {} scenarios", names.size())
                                     : " in " + joined(names, " and ");
        warnings.push_back(fmt::format("{} has no effect{}: {}", unused.key, place, unused.why));
    }
    return warnings;
}

}  // namespace lockstep::harness
