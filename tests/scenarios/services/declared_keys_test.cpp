// Each key that a service declares changes its runs, and each other key gets a warning.
#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "harness/services/unused_settings.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/own_services.hpp"
#include "tests/support/scenario_text.hpp"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <sstream>
#include <string>
#include <vector>

namespace lockstep::test::declared_keys {
namespace {

using Sets = std::vector<std::string>;

const std::map<std::string, std::string>& lease_values() {
    static const std::map<std::string, std::string> all{
        {"lease.ttl", "5s"},     {"lease.renew_every", "700ms"},   {"lease.drift_bound", "0.001%"},
        {"lease.margin", "1s"},  {"lease.checkpoint_every", "1s"}, {"lease.lock_delay", "2s"},
        {"lease.hold_max", "2s"}};
    return all;
}

/// What a key needs beside it to matter: KEY or SERVICE:KEY, without "service_settings.".
const std::map<std::string, std::string>& companions() {
    static const std::map<std::string, std::string> all{
        {"redis:lease.margin", "careful_client=true"},
        {"redis-failover:lease.margin", "careful_client=true"},
        {"etcd:lease.margin", "careful_client=true"},
        {"consul:lease.margin", "careful_client=true"},
        {"postgres:lease.margin", "careful_client=true"},
        {"postgres-pooled:lease.margin", "careful_client=true"},
        {"postgres:lease.renew_every", "careful_client=true"},
        {"postgres-pooled:lease.renew_every", "careful_client=true"},
        {"redlock:lease.renew_every", "careful_client=true"},
        {"redlock-with-tokens:lease.renew_every", "careful_client=true"},
        {"redlock:lease.margin", "lease.ttl=3s"},
        {"redlock-with-tokens:lease.margin", "lease.ttl=3s"},
        {"consumers:lease.margin", "stops_in_time=true"},
        {"dynamodb:lease.margin", "session_monitor=true"},
        {"appendfsync", "appendonly=yes"},
        {"health_check", "agent_fails_too=true"},
        {"timeout_is_unavailable", "hold_on_unavailable=true"},
        {"kubernetes:release_compares", "release_on_cancel=true"},
        {"at_least", "client=wrapper workload.wait_max=1s"},
        {"lockstepd:moves", "connections=true"},
        {"send_queue", "connections=true network.per_kib=20ms"},
        {"address_length", "connections=true network.per_kib=1ms"},
        {"revokes", "cluster.rude_clients=2"},
        {"crowds", "cluster.rude_clients=2"},
        {"lockstepd:watches", "cluster.rude_clients=2"},
        {"adversary:lease.hold_max", "layer=server"},
        {"length_of_record", "other_length=25s"},
        {"table_bytes", "layer=node"},
        {"etcd:observes", "client=library"},
        {"etcd:cancels", "client=library"},
        {"etcd:compacts", "client=library"},
        {"etcd:outwaits_orphans", "client=library"},
        {"etcd:login_lasts", "client=library"},
        {"etcd:key_deleted_at", "client=library"},
        {"etcd:restored_at", "client=library"},
        {"etcd:bumps_revision", "client=library restored_at=5s"},
        {"colliding_names", "cluster.locks=3"}};
    return all;
}

/// The keys that change no event in these runs, and why.
const std::map<std::string, std::string>& exceptions() {
    static const std::map<std::string, std::string> all{
        {"adversary:moves", "it holds the moves of a repro; the tests of repros play them"},
        {"lockstepd:upgrade", "it needs a base; tests/gate/upgrades_test.py has one"},
        {"lockstepd:versions", "it needs a base, too"},
        {"lockstepd:both_sides", "it needs a base, too"},
        {"lockstepd:base", "it only names the commit that a repro needs"},
        {"kubernetes:renewal_compares",
         "it needs a leader that renews after it has seen its successor, which these runs lack"}};
    return all;
}

std::string with_table(const std::string& key) {
    return key.find('.') < key.find('=') || key.starts_with("fault") ? key
                                                                     : "service_settings." + key;
}

const std::string* entry_for(const std::map<std::string, std::string>& table,
                             const std::string& service, const std::string& key) {
    for (const std::string& name : {fmt::format("{}:{}", service, key), key})
        if (const auto found = table.find(name); found != table.end()) return &found->second;
    return nullptr;
}

/// Returns the scenario with these settings, as `lockstep run --set` would.
scenario::Scenario with_sets(scenario::Scenario scenario, const Sets& sets) {
    const auto applied = scenario::apply_sets(scenario, sets);
    if (!applied) FAIL(applied.error().message);
    REQUIRE(harness::adopt_common_keys(scenario, sets, [](std::string_view) { return false; }));
    return scenario;
}

/// Random faults hit three busy workers. The run ends with its faults, because the length of a
/// quiet period depends on the lease even if the service does not.
scenario::Scenario world_of(const harness::ServiceEntry& service) {
    const std::uint32_t servers =
        std::clamp(3U, service.face.least_servers, service.face.most_servers);
    return scenario_from(fmt::format(
        "service = '{}'\ncluster = {{ servers = {}, clients = 3 }}\n{}", service.name, servers,
        service.built_in_as == "adversary" ? "service_settings = { layer = 'client' }"
                                           : "workload = { hold = '1s..6s', request_timeout = '2s' "
                                             "}\nrun = { budget = 'unlimited' }\n[swarm]"));
}

/// The faults are written out before the key is set, because a swarm draws them to fit the lease.
bool changes_a_run(const scenario::Scenario& world, const Sets& others, const Sets& changes) {
    constexpr std::uint64_t most_seeds = 150;
    const scenario::Scenario drawing = with_sets(world, others);
    for (std::uint64_t seed = 1; seed <= most_seeds; ++seed) {
        scenario::Scenario fixed = scenario::pinned(drawing, harness::resolve(drawing, seed));
        fixed.lease.renew_every.reset();
        const std::uint64_t digest = harness::run(fixed, seed).digest;
        for (const std::string& change : changes) {
            const scenario::Scenario changed = with_sets(fixed, {change});
            if (harness::run(changed, seed).digest == digest) continue;
            CHECK(harness::unused_settings(changed, {change}).empty());
            return true;
        }
    }
    return false;
}

Sets other_values(const world::SettingFace& setting) {
    Sets values = setting.choices;
    if (values.empty()) values = {"true", "false", "2", "5", "200", "600", "3s", "20ms"};
    Sets sets;
    for (const std::string& value : values)
        if (value != setting.by_default && !setting.objection(value))
            sets.push_back(fmt::format("service_settings.{}={}", setting.name, value));
    return sets;
}

bool declares(const world::ServiceFace& face, const std::string& key) {
    return harness::uses_key(face, key) ||
           std::ranges::contains(face.aliases, key, &world::KeyAlias::key);
}

std::vector<harness::ServiceEntry> built_in_services() {
    add_own_services();
    std::vector<harness::ServiceEntry> all = harness::services();
    std::erase_if(all, [](const harness::ServiceEntry& one) { return one.built_in_as.empty(); });
    return all;
}

}  // namespace

TEST_CASE("keys: each key that a service declares changes an event", "[long]") {
    for (const harness::ServiceEntry& service : built_in_services()) {
        std::map<std::string, Sets> changes;
        for (const auto& [key, value] : lease_values())
            if (declares(service.face, key)) changes[key] = {fmt::format("{}={}", key, value)};
        for (const world::SettingFace& setting : service.face.settings)
            changes[setting.name] = other_values(setting);
        for (const auto& [key, sets] : changes) {
            if (entry_for(exceptions(), service.name, key) != nullptr) continue;
            Sets others;
            const std::string* words = entry_for(companions(), service.name, key);
            std::istringstream list(words != nullptr ? *words : "");
            for (std::string set; list >> set;) others.push_back(with_table(set));
            INFO(service.name << ": " << key);
            CHECK(changes_a_run(world_of(service), others, sets));
        }
    }
}

TEST_CASE("keys: each key that a service does not declare gets a warning, and changes nothing") {
    for (const harness::ServiceEntry& service : every_nth_or_all(5, built_in_services())) {
        INFO(service.name);
        REQUIRE(service.face.keys);
        const scenario::Scenario drawing = world_of(service);
        scenario::Scenario fixed = scenario::pinned(drawing, harness::resolve(drawing, 1));
        fixed.lease.renew_every.reset();
        // Compare the runs only until the faults end. The length of the later phases depends on the
        // lease settings, even if the service ignores those settings.
        const harness::RunOptions until{.until =
                                            sim::SimTime{harness::resolve(fixed, 1).faults_for.ns}};
        for (const auto& [key, value] : lease_values()) {
            if (declares(service.face, key)) continue;
            INFO(key);
            const Sets sets{fmt::format("{}={}", key, value)};
            const scenario::Scenario changed = with_sets(fixed, sets);
            CHECK(harness::unused_warnings({&changed, 1}, sets) ==
                  Sets{fmt::format("{} has no effect: the service {} does not use it", key,
                                   service.name)});
            // lockstepd refuses its only such key.
            if (harness::check_service(changed))
                CHECK(harness::run(changed, 1, until).digest ==
                      harness::run(fixed, 1, until).digest);
        }
    }
}

TEST_CASE("keys: a key whose condition is not met gets a warning") {
    for (const harness::ServiceEntry& service : built_in_services())
        for (const world::KeyCondition& condition : service.face.conditions) {
            const scenario::Scenario world = world_of(service);
            if (condition.holds(harness::resolve(world, 1))) continue;
            INFO(service.name << ": " << condition.key);
            const std::string name = condition.key.substr(condition.key.find('.') + 1);
            const auto setting =
                std::ranges::find(service.face.settings, name, &world::SettingFace::name);
            const Sets sets{
                condition.key.starts_with("lease.")
                    ? fmt::format("{}={}", condition.key, lease_values().at(condition.key))
                    : other_values(*setting).front()};
            CHECK(harness::unused_settings(with_sets(world, sets), sets) ==
                  std::vector<harness::UnusedSetting>{
                      {condition.key, "it needs " + condition.needs}});
        }
}

TEST_CASE("keys: no built-in scenario has a setting without effect") {
    add_own_services();
    std::vector<harness::CatalogueFile> files = harness::embedded_files();
    std::ranges::copy(harness::catalogue_files(), std::back_inserter(files));
    for (const harness::CatalogueFile& file : every_nth_or_all(9, files)) {
        INFO(file.name);
        const auto loaded = harness::load_scenario(std::string(file.name), {});
        REQUIRE(loaded);
        CHECK(harness::unused_warnings({&loaded.value(), 1}, {}) == Sets{});
    }
}

}  // namespace lockstep::test::declared_keys
