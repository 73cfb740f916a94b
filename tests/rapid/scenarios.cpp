#include "tests/rapid/scenarios.hpp"

#include "core/base/format.hpp"
#include "harness/services.hpp"
#include "scenarios/format/key_tables.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_spelling.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "tests/rapid/key_values.hpp"
#include "tools/repro/shrink/simpler.hpp"

#include <algorithm>
#include <array>
#include <sstream>
#include <tuple>
#include <utility>
#include <vector>

namespace lockstep::rapid {
namespace {

using scenario::Scenario;

/// Returns all keys that the parser knows in a [[fault]], such as `for` and `when.nth`.
std::vector<std::string> fault_keys() {
    scenario::spelling::Setter set{};
    sim::Fault fault;
    (void)set_in_fault(fault, set);
    return set.keys;
}

/// The same for an [[operation]]. The error for an unknown key lists them.
std::vector<std::string> operation_keys() {
    Scenario scenario;
    scenario.operations.emplace_back();
    const std::string error = set_value(scenario, "operation[1].?", "").value();
    const std::string opening = "Expected one of ";
    std::istringstream list(error.substr(error.find(opening)).substr(opening.size()));
    std::vector<std::string> keys;
    for (std::string key; std::getline(list >> std::ws, key, ',');) keys.push_back(key);
    return keys;
}

/// All that is simpler, as RapidCheck walks through it.
rc::Shrinkable<Scenario> shrinkable(Scenario scenario) {
    return rc::shrinkable::lambda(
        [scenario] { return scenario; },
        [scenario] {
            std::vector<rc::Shrinkable<Scenario>> simpler;
            for (auto& candidate : repro::simpler(scenario))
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
    static const std::vector<std::string> keys = fault_keys();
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
        // It excludes `at` and `when`.
        if (key == "frequency" && (has_trigger || file.values.contains(table + "at"))) continue;
        if (KeyValues(service_of(file), table + key).makes_trigger())
            triggers.push_back(key);
        else if (key.starts_with("when.") ? has_trigger && luck_.below(2) == 0
                                          : luck_.below(8) < (key == "at" ? 7 : 3))
            redraw(file, table + key);
    }
    if (has_trigger) redraw(file, table + triggers.at(luck_.below(triggers.size())));
}

void FileDrawer::add_operation(ScenarioFile& file, const std::string& table) {
    for (const std::string& key : operation_keys())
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

void FileDrawer::add_risky_settings(ScenarioFile& file) {
    const auto sometimes = [&](std::uint64_t one_in, const char* key,
                               const std::vector<const char*>& values) {
        if (luck_.below(one_in) > 0) return false;
        file.values[key] = values[luck_.below(values.size())];
        return true;
    };
    sometimes(1, "lease.ttl", {"\"2s\"", "\"4s\"", "\"10s\""});
    sometimes(2, "cluster.clients", {"1", "3", "4"});
    sometimes(2, "workload.hold", {"\"1s..2s\"", "\"3s..12s\""});
    sometimes(2, "workload.served_within", {"\"5s\"", "\"12s\"", "\"25s\""});
    sometimes(4, "workload.work_within", {"\"3s\"", "\"12s\""});
    sometimes(6, "workload.kind", {"\"election\"", "\"append\"", "\"herd\"", "\"drain\""});
    sometimes(8, "workload.mistake", {"\"never-checks\""});
    // With long holds, some of these locks are idle for long.
    if (sometimes(4, "cluster.locks", {"2", "4", "9"}))
        sometimes(2, "workload.hold", {"\"10s..25s\""});
    if (service_of(file).face.gives_tokens)
        sometimes(3, "resource.fencing", {"\"write_only\"", "\"none\""});
    if (service_of(file).name == "lockstepd") {
        if (luck_.below(2) == 0) redraw(file, "service_settings.client");
        sometimes(3, "service_settings.lost_at", {"\"12s\"", "\"25s\"", "\"45s\""});
    }
    if (sometimes(5, "raft.election_timeout_max", {"\"300ms\"", "\"320ms\"", "\"400ms\""})) {
        file.values["raft.election_timeout_min"] = "\"300ms\"";
        sometimes(1, "raft.heartbeat", {"\"50ms\"", "\"250ms\""});
        sometimes(1, "network.delay", {"\"20ms\"", "\"1ms..50ms\""});
        sometimes(2, "disk.sync", {"\"5ms\""});
    }
    sometimes(6, "swarm.kinds", {"\"all\""});
}

void FileDrawer::add_risky_fault(ScenarioFile& file, const std::string& table,
                                 std::uint64_t at_ms) {
    struct Risk {
        const char* kind;
        const char* aim;
        const char* key = nullptr;
        const char* value = nullptr;
    };
    static constexpr std::array risks{Risk{"cut", "next-waiter"},
                                      Risk{"cut", "worker-a", "peers", R"(["servers"])"},
                                      Risk{"cut", "holder", "peers", R"(["servers"])"},
                                      Risk{"cut", "follower"},
                                      Risk{"cut", "leader"},
                                      Risk{"pause", "holder"},
                                      Risk{"pause", "trigger", "when.point", R"("before-write")"},
                                      Risk{"pause", "next-waiter"},
                                      Risk{"pause", "leader"},
                                      Risk{"crash-kill", "holder"},
                                      Risk{"crash-kill", "next-waiter"},
                                      Risk{"crash-kill", "leader"},
                                      Risk{"crash-power", "servers"},
                                      Risk{"delay", "holder", "extra", R"("1s..6s")"},
                                      Risk{"clock-drift", "any-server", "rate", R"("50%")"}};
    const Risk& risk = risks.at(luck_.below(risks.size()));
    const bool has_role = std::ranges::contains(service_of(file).face.roles, "leader");
    const bool needs_role =
        risk.aim == std::string("leader") || risk.aim == std::string("follower");
    file.values[table + "kind"] = fmt::format("\"{}\"", risk.kind);
    file.values[table + "aim"] =
        fmt::format("\"{}\"", needs_role && !has_role ? "any-server" : risk.aim);
    file.values[table + "at"] = fmt::format("\"{}ms\"", at_ms);
    // Clients get 20 s to find a new leader, so a fault of the old one must last longer.
    const char* long_span = risk.aim == std::string("leader") ? "25s..45s" : "10s..30s";
    file.values[table + "for"] = fmt::format("\"{}\"", luck_.below(3) == 0 ? "2s..6s" : long_span);
    if (risk.key != nullptr) file.values[table + risk.key] = risk.value;
}

ScenarioFile FileDrawer::draw_risky() {
    ScenarioFile file = draw();
    if (!file.values.contains("service") && luck_.below(2) == 0) {  // more files for the models
        file.values.clear();
        redraw(file, "service");
    }
    const bool keeps_settings = luck_.below(3) == 0;
    std::erase_if(file.values, [&](const auto& one) {
        return !one.first.starts_with("service") && (!keeps_settings || one.first.contains('['));
    });
    add_risky_settings(file);
    std::uint64_t at_ms = 3'000;
    const std::uint64_t faults = 1 + luck_.below(3);
    for (std::uint64_t n = 1; n <= faults; ++n) {
        at_ms += luck_.below(5'000);
        add_risky_fault(file, fmt::format("fault[{}].", n), at_ms);
    }
    // A follower misses some grants, and is back when its leader dies.
    if (std::ranges::contains(service_of(file).face.roles, "follower") && luck_.below(4) == 0) {
        file.values["workload.hold"] = "\"1s..3s\"";
        for (const auto& [n, kind, aim, at] : {std::tuple{faults + 1, "cut", "follower", "4s..5s"},
                                               {faults + 2, "crash-kill", "leader", "7s..8s"}})
            for (const auto& [key, value] :
                 {std::pair{"kind", kind}, {"aim", aim}, {"at", at}, {"for", "4s..5s"}})
                file.values[fmt::format("fault[{}].{}", n, key)] = fmt::format("\"{}\"", value);
    }
    if (luck_.below(3) == 0) add_harmless_break(file);
    return file;
}

void FileDrawer::add_harmless_break(ScenarioFile& file) {
    std::size_t n = 1;
    while (file.values.contains(fmt::format("fault[{}].kind", n))) ++n;
    const std::array<std::map<std::string, std::string>, 2> faults{
        {{{"kind", "clock-drift"}, {"for", "1s"}, {"rate", "2%"}},
         {{"kind", "pause"}, {"for", "1ms"}, {"clock", "frozen"}}}};
    auto fault = faults.at(luck_.below(faults.size()));
    fault["aim"] = luck_.below(2) == 0 ? "any-server" : "any-client";
    fault["at"] = "1s";
    for (const auto& [key, value] : fault)
        file.values[fmt::format("fault[{}].{}", n, key)] = fmt::format("\"{}\"", value);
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
    for (const std::string& key : fault_keys()) add(raft, "fault[1]." + key, "fault[]." + key);
    for (const std::string& key : operation_keys())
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
