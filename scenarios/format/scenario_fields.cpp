#include "scenarios/format/scenario_fields.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "scenarios/format/key_tables.hpp"
#include "scenarios/format/scenario_spelling.hpp"

#include <algorithm>
#include <array>
#include <type_traits>

namespace lockstep::scenario {
namespace {

using spelling::Kinds;
using spelling::OrAuto;
using spelling::OrForever;
using spelling::OrOff;
using spelling::set_in_fault;
using spelling::Setter;

// The table of all keys. A visitor is called with each key and its member. Wrappers such as OrAuto
// mark members that can also be set to a word, such as `auto`.

template <class S, class F>
void visit_scenario(S& s, F&& f) {
    f("name", s.name);
    f("service", s.service);
    f("cluster.servers", s.cluster.servers);
    f("cluster.clients", s.cluster.clients);
    f("cluster.locks", s.cluster.locks);
    f("cluster.sessions", s.cluster.sessions);
    f("cluster.rude_clients", s.cluster.rude_clients);
    f("cluster.zones", s.cluster.zones);
    f("cluster.timer_resolution", s.cluster.timer_resolution);
    f("cluster.mixed_settings", s.cluster.mixed_settings);
    f("cluster.shards", s.cluster.shards);
    f("cluster.group_size", s.cluster.group_size);
    f("cluster.spares", s.cluster.spares);
    // When writing a scenario (S is const), omit this key if its value is zero. Older repros lack
    // the key, and adding it would change their checksums.
    if (!std::is_const_v<S> || s.cluster.message_cost.ns != 0)
        f("cluster.message_cost", s.cluster.message_cost);
    if (!std::is_const_v<S> || s.cluster.age != 0) f("cluster.age", s.cluster.age);
    f("lease.ttl", s.lease.ttl);
    f("lease.renew_every", OrAuto{s.lease.renew_every});
    f("lease.drift_bound", s.lease.drift_bound);
    f("lease.margin", s.lease.margin);
    f("lease.checkpoint_every", OrOff{s.lease.checkpoint_every});
    f("lease.lock_delay", OrOff{s.lease.lock_delay});
    f("lease.hold_max", OrOff{s.lease.hold_max});
    f("raft.election_timeout_min", s.raft.election_min);
    f("raft.election_timeout_max", s.raft.election_max);
    f("raft.heartbeat", s.raft.heartbeat);
    f("raft.snapshot_every", s.raft.snapshot_every);
    f("raft.append_entries", s.raft.append_entries);
    f("raft.inflight_appends", s.raft.inflight_appends);
    f("raft.tail_entries", s.raft.tail_entries);
    f("raft.snapshot_piece", s.raft.snapshot_piece);
    f("raft.large_table", s.raft.large_table);
    f("limits.sessions", s.limits.sessions);
    f("limits.locks_per_session", s.limits.locks_per_session);
    f("limits.requests_per_session", s.limits.requests_per_session);
    f("limits.waiters", s.limits.waiters);
    f("limits.pending", s.limits.pending);
    f("limits.ended_nonces", s.limits.ended_nonces);
    f("limits.idle_clients", s.limits.idle_clients);
    f("resource.kind", s.resource.kind);
    f("resource.fencing", s.resource.fencing);
    f("network.server_links", s.network.server_links);
    f("network.client_links", s.network.client_links);
    f("network.delay", s.network.delay);
    f("network.tail_chance", s.network.tail_chance);
    f("network.tail", s.network.tail);
    f("network.loss", s.network.loss);
    f("network.duplicate", s.network.duplicate);
    f("network.reorder", s.network.reorder);
    f("network.connection_timeout", s.network.connection_timeout);
    f("network.per_kib", s.network.per_kib);
    f("disk.sync", s.disk.sync);
    f("disk.per_kib", s.disk.per_kib);
    f("workload.kind", s.workload.kind);
    f("workload.think", s.workload.think);
    f("workload.hold", s.workload.hold);
    f("workload.wait_max", OrForever{s.workload.wait_max});
    f("workload.mistake", s.workload.mistake);
    f("workload.request_timeout", OrAuto{s.workload.request_timeout});
    f("workload.served_within", OrOff{s.workload.served_within});
    f("workload.period", s.workload.period);
    f("workload.writes", s.workload.writes);
    f("workload.drain", s.workload.drain);
    f("workload.stop_every", s.workload.stop_every);
    // These are written only if they are set, so that other repros keep their checksums.
    if (!std::is_const_v<S> || !s.workload.worker.empty()) f("workload.worker", s.workload.worker);
    if (!std::is_const_v<S> || s.workload.locks_at_once > 0)
        f("workload.locks_at_once", s.workload.locks_at_once);
    if (!std::is_const_v<S> || s.workload.must_survive)
        f("workload.must_survive", s.workload.must_survive);
    if (!std::is_const_v<S> || s.workload.no_interruptions)
        f("workload.no_interruptions", s.workload.no_interruptions);
    if (!std::is_const_v<S> || s.workload.work_within)
        f("workload.work_within", OrOff{s.workload.work_within});
    if (!std::is_const_v<S> || s.run.exact_times) f("run.exact_times", s.run.exact_times);
    f("run.faults_for", s.run.faults_for);
    f("run.quiet", OrAuto{s.run.quiet});
    f("run.slack", s.run.slack);
    f("run.budget", s.run.budget);
    f("run.wire_codec", s.run.wire_codec);
    f("run.audits", s.run.audits);
    f("marks.required", s.required_marks);
}

template <class S, class F>
void visit_swarm(S& s, F&& f) {
    f("swarm.kinds", Kinds{s.kinds});
    f("swarm.break_clocks", s.break_clocks);
    f("swarm.break_disks", s.break_disks);
    f("swarm.patterns", s.patterns);
    f("swarm.operations", s.operations);
}

template <class S, class F>
void visit_operation(S& s, F&& f) {
    f("kind", s.kind);
    f("aim", s.aim);
    f("at", s.at);
    f("group", s.group);
    f("learner", s.learner);
    f("disk_lost", s.disk_lost);
    f("keeps_running", s.keeps_running);
    f("overlaps", s.overlaps);
}

template <class S, class F>
void visit_repro(S& s, F&& f) {
    f("repro.seed", s.seed);
    f("repro.plan_epoch", s.plan_epoch);
    f("repro.fingerprint", s.fingerprint);
    f("repro.digest", s.digest);
    f("repro.content", s.content);
    f("repro.build", s.build);
    if (!std::is_const_v<S> || !s.original.empty()) {
        f("repro.original", s.original);
        if (!std::is_const_v<S> || !s.original_sets.empty())
            f("repro.original_sets", s.original_sets);
        f("repro.original_seed", s.original_seed);
    }
    f("repro.version", s.version);
}

/// Returns an error that suggests the most similar key and lists all keys of the same table. If the
/// table is unknown, too, the error lists all tables.
std::optional<std::string> unknown_key(std::string_view key, const std::vector<std::string>& keys) {
    const auto table_of = [](std::string_view k) {
        return k.substr(0, std::min(k.find('.'), k.size()));
    };
    std::vector<std::string> allowed;
    for (const std::string& known : keys)
        if (known.find('.') != std::string::npos && table_of(known) == table_of(key))
            allowed.push_back(known);
    for (const std::string& known : allowed.empty() ? keys : std::vector<std::string>()) {
        const std::string table(table_of(known));
        if (allowed.empty() || allowed.back() != table) allowed.push_back(table);
    }
    return fmt::format("unknown key{} Expected one of {}", did_you_mean(key, keys),
                       joined(allowed));
}

/// Splits `fault[3].for` into the position 3 and the rest, `for`.
std::optional<std::pair<std::uint64_t, std::string_view>> in_list(std::string_view list,
                                                                  std::string_view key) {
    if (!key.starts_with(list) || !key.substr(list.size()).starts_with('[')) return std::nullopt;
    const std::size_t close = key.find("].");
    std::uint64_t position = 0;
    if (close == std::string_view::npos) return std::nullopt;
    if (parse(key.substr(list.size() + 1, close - list.size() - 1), position)) return std::nullopt;
    return std::pair{position, key.substr(close + 2)};
}

/// Handles a range in a fault, such as `at = "5s..20s"`, from which each seed draws a value. Adds
/// the range to [draw], and sets the key to the lower end of the range. Returns false if the text
/// is not a valid range for this key.
bool draw_in_fault(Scenario& scenario, std::string_view key, std::string_view text) {
    const std::size_t dots = text.find("..");
    if (dots == std::string_view::npos || set_value(scenario, key, text.substr(dots + 2)) ||
        set_value(scenario, key, text.substr(0, dots)))
        return false;
    return !set_value(scenario, fmt::format("draw.{}", key), text);
}

std::optional<std::string> set_expectation(Expectation& expected, Setter& set) {
    set("violated", expected.violated);
    set("held", expected.held);
    std::string when = expected.when_key + "=" + expected.when_value;
    set("when", when);
    if (set.key != "when" || set.error) return set.error;
    const std::size_t equals = when.find('=');
    if (equals == std::string::npos || equals == 0)
        return fmt::format(
            "found \"{}\"; expected \"KEY=VALUE\", such as \"resource.fencing=none\"", when);
    expected.when_key = when.substr(0, equals);
    expected.when_value = when.substr(equals + 1);
    return std::nullopt;
}

}  // namespace

std::vector<Field> fields(const Scenario& scenario) {
    std::vector<Field> all;
    const auto add = [&all](const char* key, const auto& v) {
        all.push_back({key, spelling::shape_of(v), spelling::text_of(v)});
    };
    visit_scenario(scenario, add);
    for (const auto& [name, value] : scenario.service_settings)
        all.push_back({"service_settings." + name, Shape::Text, value});
    if (scenario.swarm) visit_swarm(*scenario.swarm, add);
    for (const Choice& choice : scenario.draws)
        all.push_back({"draw." + choice.key, Shape::List, joined(choice.values, ",")});
    for (const auto& [id, least] : scenario.minimum_share)
        all.push_back({"properties." + id, Shape::Text, text_of(least)});
    if (scenario.repro) visit_repro(*scenario.repro, add);
    return all;
}

std::vector<std::string> setting_keys() {
    Setter set{};
    Scenario scenario;
    visit_scenario(scenario, set);
    visit_swarm(scenario.swarm.emplace(), set);
    return set.keys;
}

/// The tables that setting_keys() leaves out.
constexpr std::array further_tables{"fault",      "operation",        "expect",
                                    "properties", "service_settings", "draw"};

bool is_in_known_table(const std::string& key) {
    const auto table_of = [](std::string_view one) {
        return one.substr(0, one.find_first_of(".["));
    };
    return std::ranges::count(setting_keys(), table_of(key), table_of) > 0 ||
           std::ranges::count(further_tables, table_of(key)) > 0;
}

std::vector<Field> operation_fields(const Operation& operation) {
    std::vector<Field> all;
    visit_operation(operation, [&all](const char* key, const auto& v) {
        const std::string text = spelling::text_of(v);
        if (!text.empty() && text != "false" && text != "0")
            all.push_back({key, spelling::shape_of(v), text});
    });
    return all;
}

std::optional<std::string> value_of(const Scenario& scenario, std::string_view key) {
    for (Field& field : fields(scenario))
        if (field.key == key) return std::move(field.value);
    if (const auto place = in_list("fault", key)) {
        if (place->first == 0 || place->first > scenario.faults.size()) return std::nullopt;
        for (Field& field : fault_fields(scenario.faults[place->first - 1]))
            if (field.key == place->second) return std::move(field.value);
    }
    return std::nullopt;
}

std::optional<std::string> set_value(Scenario& scenario, std::string_view key,
                                     std::string_view text, std::optional<Shape> shape) {
    Setter set{key, text, shape, false, {}, {}};
    if (key.starts_with("fault.") || key.starts_with("expect.") || key.starts_with("operation."))
        return fmt::format("the number of the table is missing; write {}[1]{}, for example",
                           key.substr(0, key.find('.')), key.substr(key.find('.')));
    if (const auto place = in_list("fault", key)) {
        if (place->first == 0 || place->first > scenario.faults.size())
            return fmt::format("there is no fault {}; the scenario has {}", place->first,
                               scenario.faults.size());
        set.key = place->second;
        auto error = set_in_fault(scenario.faults[place->first - 1], set);
        if (!set.found) return unknown_key(set.key, set.keys);
        return error && draw_in_fault(scenario, key, text) ? std::nullopt : error;
    }
    if (const auto place = in_list("operation", key)) {
        if (place->first == 0 || place->first > scenario.operations.size())
            return fmt::format("there is no operation {}; the scenario has {}", place->first,
                               scenario.operations.size());
        set.key = place->second;
        visit_operation(scenario.operations[place->first - 1], set);
        if (!set.found)
            return fmt::format("unknown key{} Expected one of {}", did_you_mean(set.key, set.keys),
                               joined(set.keys));
        return set.error && draw_in_fault(scenario, key, text) ? std::nullopt : set.error;
    }
    if (const auto place = in_list("expect", key)) {
        if (place->first == 0 || place->first > scenario.expect.size())
            return fmt::format("there is no expectation {}; the scenario has {}", place->first,
                               scenario.expect.size());
        set.key = place->second;
        auto error = set_expectation(scenario.expect[place->first - 1], set);
        return set.found ? error : unknown_key(set.key, set.keys);
    }
    constexpr std::string_view draw = "draw.";
    if (key.starts_with(draw) && key.size() > draw.size()) {
        if (shape && *shape != Shape::List)
            return fmt::format("found {}; expected an array of strings",
                               spelling::quoted(text, shape));
        const std::string drawn(key.substr(draw.size()));
        std::erase_if(scenario.draws, [&](const Choice& choice) { return choice.key == drawn; });
        scenario.draws.push_back({drawn, split(text)});
        return std::nullopt;
    }
    if (key.starts_with("properties.") && key.size() > 11) {
        Ppm least;
        set(std::string(key).c_str(), least);
        if (!set.error) scenario.minimum_share.emplace_back(key.substr(11), least);
        return set.error;
    }
    constexpr std::string_view settings = "service_settings.";
    if (key.starts_with(settings) && key.size() > settings.size()) {
        if (shape == Shape::List) return fmt::format("found [{}]; expected a single value", text);
        const std::string name(key.substr(settings.size()));
        std::erase_if(scenario.service_settings, [&](const auto& s) { return s.first == name; });
        const auto place = std::ranges::lower_bound(scenario.service_settings, name, {},
                                                    [](const auto& known) { return known.first; });
        scenario.service_settings.insert(place, {name, std::string(text)});
        return std::nullopt;
    }
    // Each run sets dozens of keys, and only an error needs the list of all keys.
    visit_scenario(scenario, [&](std::string_view name, auto&& to) {
        if (name == key) set(name.data(), to);
    });
    if (set.found) return set.error;
    visit_scenario(scenario, [&](const char* name, const auto&) { set.keys.emplace_back(name); });
    Swarm swarm = scenario.swarm.value_or(Swarm());
    visit_swarm(swarm, set);
    if (key.starts_with("swarm.") && set.found && !set.error) scenario.swarm = swarm;
    ReproNote repro = scenario.repro.value_or(ReproNote());
    visit_repro(repro, set);
    if (key.starts_with("repro.") && set.found && !set.error) scenario.repro = repro;
    if (set.found) return set.error;
    set.keys.insert(set.keys.end(), further_tables.begin(), further_tables.end());
    return unknown_key(key, set.keys);
}

}  // namespace lockstep::scenario
