// Settings from the command line, and helpers for keys and names.
#include "core/base/format.hpp"
#include "core/base/strings.hpp"
#include "scenarios/format/choices.hpp"
#include "scenarios/format/migrations.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_values.hpp"
#include "scenarios/plan/run_length.hpp"

#include <algorithm>
#include <array>
#include <numeric>

namespace lockstep::scenario {
namespace {

/// Returns the candidate that says the name's last word in another way, or "". For example,
/// `cluster.nodes` means `cluster.servers`, although it looks more like `cluster.zones`.
std::string synonym_among(std::string_view name, const std::vector<std::string>& candidates) {
    struct Synonyms {
        std::string_view ours;
        std::string_view others;
    };
    static constexpr std::array table{
        Synonyms{"for", "duration,length,lasts,lasting"},
        Synonyms{"faults_for", "duration,length,time"},
        Synonyms{"at", "start,starts,begin,time,after"},
        Synonyms{"aim", "target,targets,victim,node,process,role,who"},
        Synonyms{"kind", "type"},
        Synonyms{"when.event", "trigger"},
        Synonyms{"frequency", "every,often"},
        Synonyms{"think", "rest,idle,sleep"},
        Synonyms{"chance", "probability"},
        Synonyms{"rate", "drift"},
        Synonyms{"extra", "delay,latency"},
        Synonyms{"delay", "latency,rtt"},
        Synonyms{"servers", "nodes,replicas,members,voters,size"},
        Synonyms{"clients", "workers"},
        Synonyms{"ttl", "lease,duration,length,timeout"},
        Synonyms{"lease", "ttl"},
        Synonyms{"renew_every", "renew,renewal,keepalive"},
        Synonyms{"renew", "keepalive,heartbeat"},
        Synonyms{"jobs", "threads,parallel"}};
    const std::size_t begin = name.starts_with("--") ? 2 : name.rfind('.') + 1;
    for (const auto& [ours, others] : table) {
        std::string meant = std::string(name.substr(0, begin)).append(ours);
        if (std::ranges::contains(split(others), name.substr(begin)) &&
            std::ranges::contains(candidates, meant))
            return meant;
    }
    return "";
}

}  // namespace

std::string nearest(std::string_view name, const std::vector<std::string>& candidates) {
    if (std::string synonym = synonym_among(name, candidates); !synonym.empty()) return synonym;
    // "fencing" is short for "resource.fencing".
    for (const std::string& candidate : candidates)
        if (candidate.ends_with("." + std::string(name))) return candidate;
    std::string best;
    std::size_t least = std::max<std::size_t>(2, name.size() / 2) + 1;
    for (const std::string& candidate : candidates) {
        std::vector<std::size_t> row(candidate.size() + 1);
        std::iota(row.begin(), row.end(), std::size_t{0});
        for (std::size_t i = 0; i < name.size(); ++i) {
            std::size_t diagonal = row[0]++;
            for (std::size_t j = 0; j < candidate.size(); ++j) {
                const std::size_t change =
                    diagonal + (in_lower_case(name[i]) == in_lower_case(candidate[j]) ? 0 : 1);
                diagonal = row[j + 1];
                row[j + 1] = std::min({change, row[j] + 1, row[j + 1] + 1});
            }
        }
        // Two swapped letters, as in "gaet", are one slip.
        if (row.back() == 2 && std::ranges::is_permutation(name, candidate)) row.back() = 1;
        if (row.back() < least) {
            least = row.back();
            best = candidate;
        }
    }
    return best;
}

std::string did_you_mean(std::string_view name, const std::vector<std::string>& candidates) {
    const std::string guess = nearest(name, candidates);
    return guess.empty() ? "." : fmt::format("; did you mean {}?", guess);
}

bool is_property_id(std::string_view id) {
    const std::size_t dash = id.find('-');
    if (dash == 0 || dash == std::string_view::npos || dash + 1 == id.size()) return false;
    const std::string_view family = id.substr(0, dash);
    const std::string_view number = id.substr(dash + 1);
    return std::ranges::all_of(family, [](char c) { return c >= 'A' && c <= 'Z'; }) &&
           std::ranges::all_of(number, [](char c) { return c >= '0' && c <= '9'; });
}

namespace {

/// Returns an error if the key belongs to a fault whose kind does not read it. If the kind itself
/// was set, resets all fields that the new kind does not read to their defaults.
std::optional<std::string> stray_setting(Scenario& scenario, std::string_view key) {
    const std::size_t close = key.find("].");
    if (!key.starts_with("fault[") || close == std::string_view::npos) return std::nullopt;
    std::size_t position = 0;
    for (const char c : key.substr(6, close - 6))
        position = position * 10 + static_cast<std::size_t>(c - '0');
    sim::Fault& fault = scenario.faults.at(position - 1);
    const std::string_view name = key.substr(close + 2);
    if (name != "kind") return stray_fault_key(fault, name);
    const sim::Fault empty;
    const sim::FaultFields has = sim::fields_of(fault.kind);
    if (!has.lasts) fault.duration = empty.duration;
    if (!has.peers) fault.peers = empty.peers;
    if (!has.peers) fault.direction = empty.direction;
    if (!has.clock) fault.clock = empty.clock;
    if (!has.ppm) fault.ppm = empty.ppm;
    if (!has.amount) fault.amount = empty.amount;
    if (!has.period) fault.period = empty.period;
    if (!has.count) fault.count = empty.count;
    if (!has.strand) fault.strand = empty.strand;
    if (!has.message && !has.message_optional) fault.message = empty.message;
    return std::nullopt;
}

/// Applies one setting, without checking the scenario afterwards.
Result<void> set_one(Scenario& changed, std::string_view setting) {
    const std::size_t equals = setting.find('=');
    if (equals == std::string_view::npos || equals == 0)
        return Error{
            fmt::format("--set: found \"{}\"; expected KEY=VALUE, such as resource.fencing=none",
                        setting),
            {}};
    const std::string_view key = setting.substr(0, equals);
    if (is_retired_key(key)) return {};
    if (key.starts_with("properties.")) {
        const std::string id(key.substr(11));
        std::erase_if(changed.minimum_share, [&](const auto& share) { return share.first == id; });
    }
    forget_choices(changed, key);
    if (const auto error = set_value(changed, key, setting.substr(equals + 1)))
        return Error{fmt::format("--set {}: {}", key, *error), {}};
    if (const auto stray = stray_setting(changed, key))
        return Error{fmt::format("--set {}: {}", key, *stray), {}};
    return {};
}

Result<void> set_all(Scenario& scenario, const std::vector<std::string>& settings,
                     std::optional<Duration> least_length) {
    Scenario changed = scenario;
    for (const std::string& setting : settings)
        if (auto done = set_one(changed, setting); !done) return done;
    if (least_length) {
        const Duration before = time_for_faults(scenario);
        const Duration after = time_for_faults(changed);
        // A built-in scenario may state less than it seems to need.
        const bool has_grown = scenario.run.faults_for > *least_length;
        if (after > before || (after < before && has_grown)) {
            changed.run.faults_for = *least_length;
            make_room(changed);
        }
    }
    if (const auto checked = check(changed); !checked) return about_sets(settings, checked.error());
    scenario = std::move(changed);
    return {};
}

/// Compares values and not their spelling, so "1m" meets "60s".
bool meets_condition(const Scenario& scenario, const Expectation& expected) {
    if (expected.when_key.empty()) return true;
    Scenario wanted = scenario;
    const auto has = value_of(scenario, expected.when_key);
    if (!has || set_value(wanted, expected.when_key, expected.when_value)) return false;
    if (has == value_of(wanted, expected.when_key)) return true;
    // The settings of a service are kept as they were written.
    Duration one;
    Duration other;
    return parse(*has, one) && parse(expected.when_value, other) && one == other;
}

std::vector<std::string> expected_ids(const Scenario& scenario, std::string Expectation::* id) {
    std::vector<std::string> ids;
    for (const Expectation& expected : scenario.expect)
        if (!(expected.*id).empty() && meets_condition(scenario, expected))
            ids.push_back(expected.*id);
    return ids;
}

}  // namespace

Error about_sets(const std::vector<std::string>& settings, const Objection& objection) {
    std::string all;
    for (const std::string& setting : settings) {
        const auto equals = setting.find('=');
        const std::string key = setting.substr(0, equals);
        if (key == objection.key && equals != std::string::npos)
            return Error{fmt::format("--set {}: {}", key,
                                     as_written(objection.message, setting.substr(equals + 1))),
                         {}};
        all += (all.empty() ? "--set " : " --set ") + setting;
    }
    return Error{fmt::format("{}: {}: {}", all, objection.key, objection.message), {}};
}

Result<void> apply_sets(Scenario& scenario, const std::vector<std::string>& settings) {
    return set_all(scenario, settings, std::nullopt);
}

Result<void> apply_sets_with_room(Scenario& scenario, const std::vector<std::string>& settings,
                                  Duration least) {
    return set_all(scenario, settings, least);
}

std::vector<std::string> expected_violations(const Scenario& scenario) {
    return expected_ids(scenario, &Expectation::violated);
}

std::vector<std::string> expected_to_hold(const Scenario& scenario) {
    return expected_ids(scenario, &Expectation::held);
}

}  // namespace lockstep::scenario
