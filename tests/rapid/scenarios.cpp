#include "tests/rapid/scenarios.hpp"

#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "scenarios/key_tables.hpp"
#include "scenarios/scenario_fields.hpp"
#include "scenarios/scenario_values.hpp"
#include "tests/rapid/key_values.hpp"
#include "tools/repro/shrink/simpler.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace lockstep::rapid {
namespace {

using scenario::Scenario;

/// All that is simpler, as RapidCheck walks through it.
rc::Shrinkable<Scenario> shrinkable(Scenario scenario) {
    return rc::shrinkable::lambda(
        [scenario] { return scenario; },
        [scenario] {
            std::vector<rc::Shrinkable<Scenario>> simpler;
            for (auto& candidate : harness::simpler(scenario))
                simpler.push_back(shrinkable(std::move(candidate.scenario)));
            return rc::seq::fromContainer(std::move(simpler));
        });
}

/// `fault[2].for` becomes `fault[].for`.
std::string without_position(std::string key) {
    if (const std::size_t open = key.find('['); open != std::string::npos)
        key.erase(open + 1, key.find(']') - open - 1);
    return key;
}

std::string without_quotes(std::string value) {
    std::erase_if(value, [](char c) { return c == '"' || c == '[' || c == ']' || c == ' '; });
    return value;
}

std::vector<std::string> keys_of_times() {
    std::vector<std::string> keys = scenario::setting_keys();
    std::erase_if(keys, [](const std::string& key) {
        return !KeyValues(*harness::find_service("raft"), key).takes_time();
    });
    return keys;
}

const harness::ServiceEntry& service_of(const ScenarioFile& file) {
    const auto named = file.values.find("service");
    return *harness::find_service(named == file.values.end() ? "raft"
                                                             : without_quotes(named->second));
}

}  // namespace

rc::Gen<Scenario> scenarios() {
    return [](const rc::Random& random, int size) {
        const auto drawn =
            rc::gen::tuple(
                rc::gen::inRange<std::uint32_t>(1, 6), rc::gen::inRange<std::uint32_t>(1, 6),
                rc::gen::inRange<std::uint32_t>(1, 4),
                rc::gen::element(scenario::WorkloadKind::Counter, scenario::WorkloadKind::Append,
                                 scenario::WorkloadKind::ManyLocks),
                rc::gen::inRange<std::int64_t>(3, 9))(random, size)
                .value();
        Scenario scenario;
        scenario.name = "drawn";
        scenario.cluster.servers = std::get<0>(drawn);
        scenario.cluster.clients = std::get<1>(drawn);
        scenario.cluster.locks = std::get<2>(drawn);
        scenario.workload.kind = std::get<3>(drawn);
        scenario.run.faults_for = seconds(std::get<4>(drawn));
        scenario.lease.ttl = {seconds(2), seconds(4)};
        scenario.swarm.emplace();
        return shrinkable(scenario);
    };
}

std::string ScenarioFile::text() const {
    std::string settings;
    std::string lists;
    std::string table;
    for (const auto& [key, value] : values) {
        const std::size_t end = key.find("].");
        if (end == std::string::npos) {
            settings += fmt::format("{} = {}\n", key, value);
            continue;
        }
        if (std::exchange(table, key.substr(0, end)) != key.substr(0, end))
            lists += fmt::format("[[{}]]\n", key.substr(0, key.find('[')));
        lists += fmt::format("{} = {}\n", key.substr(end + 2), value);
    }
    return settings + lists;
}

void FileDrawer::redraw(ScenarioFile& file, const std::string& key) {
    if (std::string value = KeyValues(service_of(file), key).draw(luck_); !value.empty())
        file.values[key] = std::move(value);
}

void FileDrawer::add_fault(ScenarioFile& file, const std::string& table) {
    static const std::vector<std::string> keys = scenario::fault_keys();
    redraw(file, table + "kind");
    sim::Fault fault;
    (void)scenario::parse(without_quotes(file.values[table + "kind"]), fault.kind);
    redraw(file, table + "aim");
    for (const scenario::NeededKey& key : scenario::needed_fault_keys(fault.kind))
        redraw(file, table + key.name);
    const bool has_trigger = luck_.below(3) == 0;
    std::vector<std::string> triggers;
    for (const std::string& key : keys) {
        if (file.values.contains(table + key) || scenario::stray_fault_key(fault, key)) continue;
        if (KeyValues(service_of(file), table + key).makes_trigger())
            triggers.push_back(key);
        else if (key.starts_with("when.") ? has_trigger && luck_.below(2) == 0
                                          : luck_.below(8) < (key == "at" ? 7 : 3))
            redraw(file, table + key);
    }
    if (has_trigger) redraw(file, table + triggers.at(luck_.below(triggers.size())));
}

void FileDrawer::add_operation(ScenarioFile& file, const std::string& table) {
    for (const std::string& key : scenario::operation_keys())
        if (key == "kind" || key == "aim" || key == "at" || luck_.below(8) == 0)
            redraw(file, table + key);
}

ScenarioFile FileDrawer::draw() {
    static const std::vector<std::string> keys = scenario::setting_keys();
    static const std::vector<std::string> times = keys_of_times();
    ScenarioFile file;
    // Two thirds of the files test `raft` or `lockstepd`, because most checks apply only to those.
    const std::uint64_t whose = luck_.below(3);
    if (whose == 0) redraw(file, "service");
    if (whose == 1) file.values["service"] = "\"lockstepd\"";
    const auto& own = service_of(file).face.settings;
    for (std::uint64_t left = luck_.below(whose == 0 ? own.size() + 1 : 3);
         left > 0 && !own.empty(); --left)
        redraw(file, "service_settings." + own[luck_.below(own.size())].name);
    // For half of the files, choose only among the keys that take a duration. Durations are the
    // most likely settings to conflict, such as a lease that is shorter than a round trip.
    const std::vector<std::string>& chosen = luck_.below(2) == 0 ? keys : times;
    for (std::uint64_t left = 1 + luck_.below(8); left > 0; --left) {
        const std::string& key = chosen[luck_.below(chosen.size())];
        if (key == "service") continue;
        redraw(file, key);
        if (luck_.below(20) > 0 || !file.values.contains(key)) continue;
        const std::string first = without_quotes(file.values[key]);
        redraw(file, key);
        file.values["draw." + key] =
            fmt::format(R"(["{}", "{}"])", first, without_quotes(file.values[key]));
        file.values.erase(key);
    }
    for (std::uint64_t n = luck_.below(4); n > 0; --n)
        add_fault(file, fmt::format("fault[{}].", n));
    if (luck_.below(10) == 0) add_operation(file, "operation[1].");
    return file.values.empty() ? draw() : file;
}

std::set<std::string> table_entries() {
    std::set<std::string> all;
    const auto add = [&](const harness::ServiceEntry& service, const std::string& key,
                         const std::string& entry) {
        all.insert(entry);
        for (const std::string& word : KeyValues(service, key).words())
            all.insert(fmt::format("{}={}", entry, word));
    };
    const harness::ServiceEntry& raft = *harness::find_service("raft");
    for (const std::string& key : scenario::setting_keys()) add(raft, key, key);
    for (const std::string& key : scenario::fault_keys())
        add(raft, "fault[1]." + key, "fault[]." + key);
    for (const std::string& key : scenario::operation_keys())
        add(raft, "operation[1]." + key, "operation[]." + key);
    for (const harness::ServiceEntry& service : harness::services())
        for (const world::SettingFace& setting : service.face.settings)
            add(service, "service_settings." + setting.name,
                fmt::format("{} service_settings.{}", service.name, setting.name));
    return all;
}

std::set<std::string> entries_in(const ScenarioFile& file) {
    std::set<std::string> all;
    for (const auto& [key, value] : file.values) {
        const std::string entry = key.starts_with("service_settings.")
                                      ? fmt::format("{} {}", service_of(file).name, key)
                                      : without_position(key);
        all.insert(entry);
        for (const std::string& word : scenario::split(without_quotes(value)))
            all.insert(fmt::format("{}={}", entry, word));
    }
    return all;
}

}  // namespace lockstep::rapid
