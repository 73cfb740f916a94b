#include "scenarios/format/scenario_fields.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "scenarios/format/key_rows.hpp"
#include "scenarios/format/key_tables.hpp"
#include "scenarios/format/scenario_spelling.hpp"

#include <algorithm>
#include <array>
#include <type_traits>

namespace lockstep::scenario {
namespace {

using spelling::Kinds;
using spelling::set_in_fault;
using spelling::Setter;

template <class T>
bool is_set(const T& value) {
    if constexpr (requires { value.duration; })
        return value.duration != std::remove_cvref_t<decltype(value.duration)>();
    else
        return value != T();
}

// A visitor is called with each key and its member, as for the rows in key_rows.hpp.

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
        if (known.contains('.') && table_of(known) == table_of(key)) allowed.push_back(known);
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
    if (!parse(key.substr(list.size() + 1, close - list.size() - 1), position)) return std::nullopt;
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
    const auto add = [&all]<class... Rules>(const char* key, const auto& v, Rules...) {
        if constexpr ((std::is_same_v<Rules, key_rows::IfSet> || ...))
            if (!is_set(v)) return;
        all.push_back({key, spelling::shape_of(v), spelling::text_of(v)});
    };
    key_rows::visit_all(scenario, add);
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
    key_rows::visit_all(scenario, [&](const char* name, auto&& to, auto...) { set(name, to); });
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
    return std::ranges::contains(setting_keys(), table_of(key), table_of) ||
           std::ranges::contains(further_tables, table_of(key));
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
    key_rows::visit_all(scenario, [&](std::string_view name, auto&& to, auto...) {
        if (name == key) set(name.data(), to);
    });
    if (set.found) return set.error;
    key_rows::visit_all(scenario,
                        [&](const char* name, auto&&...) { set.keys.emplace_back(name); });
    Swarm swarm = scenario.swarm.value_or(Swarm());
    visit_swarm(swarm, set);
    if (key.starts_with("swarm.") && set.found && !set.error) scenario.swarm = swarm;
    ReproNote repro = scenario.repro.value_or(ReproNote());
    visit_repro(repro, set);
    if (key.starts_with("repro.") && set.found && !set.error) scenario.repro = repro;
    if (set.found) return set.error;
    set.keys.append_range(further_tables);
    return unknown_key(key, set.keys);
}

}  // namespace lockstep::scenario
