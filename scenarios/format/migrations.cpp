#include "scenarios/format/migrations.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/format/versions.hpp"

#include <algorithm>
#include <optional>
#include <sstream>

namespace lockstep::scenario {
namespace {

std::optional<std::string> value_in(const std::vector<Setting>& keys, const std::string& key) {
    for (const Setting& setting : keys)
        if (setting.field.key == key) return setting.field.value;
    return std::nullopt;
}

void put_key(std::vector<Setting>& keys, const Field& field, int line) {
    std::erase_if(keys, [&](const Setting& setting) { return setting.field.key == field.key; });
    keys.push_back({field, line});
}

/// Up to 0.2.0, `lockstepd` was audited whatever its repro said. Only the audit judges its answers,
/// so without it the repro of a wrong answer would hold.
void state_audits(std::vector<Setting>& keys) {
    if (value_in(keys, "service") == "lockstepd")
        put_key(keys, {"run.audits", Shape::Boolean, "true"}, 0);
}

/// Up to 0.8.0, a `drop-message` that was aimed at one process and had no peers spared incoming
/// messages, although its direction was "both".
void state_direction_of_drops(std::vector<Setting>& keys) {
    for (const Setting& kind : std::vector(keys)) {
        const std::string& key = kind.field.key;
        if (!key.ends_with("].kind") || kind.field.value != "drop-message") continue;
        const std::string fault = key.substr(0, key.find('.') + 1);
        const sim::Aim::By aim = aim_of(value_in(keys, fault + "aim").value_or("")).by;
        if (aim != sim::Aim::By::Several && aim != sim::Aim::By::Group &&
            !value_in(keys, fault + "peers") &&
            value_in(keys, fault + "direction").value_or("both") == "both")
            put_key(keys, {fault + "direction", Shape::Text, "out"}, kind.line);
    }
}

/// Up to 0.9.0, a swarm took "failover" for "crash-kill". Returns true if `value` has changed.
bool replace_failover(std::string_view key, std::string& value) {
    if (key != "swarm.kinds" && key != "draw.swarm.kinds") return false;
    std::vector<std::string> kinds = split(value);
    if (!std::ranges::contains(kinds, "failover")) return false;
    std::ranges::replace(kinds, std::string("failover"), std::string("crash-kill"));
    value = joined(kinds, ",");
    return true;
}

/// A repro stores the --set options of its original run, one on each line.
std::string migrated_sets(const std::string& sets) {
    std::vector<std::string> all;
    std::istringstream lines(sets);
    for (std::string set; std::getline(lines, set);) {
        const std::string key = set.substr(0, set.find('='));
        std::string value = set.substr(set.find('=') + 1);
        all.push_back(replace_failover(key, value) ? fmt::format("{}={}", key, value) : set);
    }
    return joined(all, "\n");
}

}  // namespace

std::vector<std::string> migrate_keys(std::vector<Setting>& keys) {
    const std::string version = value_in(keys, "repro.version").value_or("");
    if (is_up_to(version, "0.2.0")) state_audits(keys);
    if (is_up_to(version, "0.8.0")) state_direction_of_drops(keys);
    std::erase_if(keys, [](const Setting& setting) { return is_retired_key(setting.field.key); });
    std::vector<std::string> warnings;
    for (Setting& setting : keys) {
        Field& field = setting.field;
        if (field.key == "repro.original_sets") field.value = migrated_sets(field.value);
        if (replace_failover(field.key, field.value))
            warnings.push_back(fmt::format(
                R"({} in line {}: "failover" is read as "crash-kill", which also kills other )"
                R"(processes. To kill only the leader, write a [[fault]] with kind = "failover")",
                field.key, setting.line));
    }
    return warnings;
}

bool is_retired_key(std::string_view key) {
    // 0.10.0 wrote it into each repro that it accepted from an earlier release.
    if (key == "run.counted_nonces") return true;
    // It made the adversary's members ask for each other's release.
    return key.ends_with("service_settings.asks_releases");
}

}  // namespace lockstep::scenario
