// Rare events made common, and large numbers. The planted bugs in tests/mutants show that these
// worlds can fail.
#include "core/base/hash.hpp"
#include "harness/catalogue.hpp"
#include "harness/judge.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "properties/facts/margins.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/first_patterns.hpp"
#include "tests/support/own_services.hpp"
#include "tools/adversary/scale.hpp"
#include "tools/adversary/settings.hpp"

#include <algorithm>
#include <cstdint>
#include <map>
#include <ranges>
#include <set>
#include <span>
#include <string>
#include <variant>
#include <vector>

namespace lockstep::harness::large_world {
namespace {

/// So all tests in this program can run the adversary and lockstepd.
bool add_services() noexcept {
    test::add_own_services();
    return true;
}
[[maybe_unused]] const bool services_added = add_services();

Outcome passing_run(const scenario::Scenario& scenario, std::uint64_t seed,
                    const RunOptions& options = {}) {
    const Outcome outcome = run(scenario, seed, options);
    INFO(scenario.name << " seed " << seed << " " << outcome.end_detail);
    for (const properties::Report& report : outcome.reports)
        if (report.first) UNSCOPED_INFO(report.first->evidence);
    CHECK(judge({}, outcome).as_expected());
    return outcome;
}

Outcome passing_run(const std::string& name, std::uint64_t seed,
                    const std::vector<std::string>& sets = {}, const RunOptions& options = {}) {
    return passing_run(load_scenario(name, sets).value(), seed, options);
}

/// Runs a seed that is known to reach a rare situation. The seed was found without the random
/// faults that stall writes, so this function removes those faults.
Outcome passing_rare_run(const std::string& name, std::uint64_t seed) {
    return passing_run(test::without_late_writes(load_scenario(name, {}).value(), seed), seed);
}

void check_bad_weather(std::uint64_t seeds) {
    const properties::Margins margins;
    for (const char* name : {"bad-weather", "bad-weather-on-lockstepd"})
        for (std::uint64_t seed = 1; seed <= seeds; ++seed) passing_run(name, seed);
    // On such a network, the service hardly ever works. That is no failure of its own.
    for (std::uint64_t seed = 1; seed <= seeds / 10; ++seed)
        passing_run("bad-weather", seed, {"network.tail_chance=10%", "network.tail=2s"});
    // Chance decides how much of these limits a run uses, so the next seed may need more.
    for (const char* limit : {"AVAIL-1 outage", "AVAIL-3 elections", "AVAIL-4 follower",
                              "LIVE-1 leader", "LIVE-2 grant"}) {
        INFO(limit);
        CHECK(margins.highest().at(limit) <= 75);
    }
}

}  // namespace

TEST_CASE("weather: common hiccups raise no alarm, and leave room below the time limits") {
    check_bad_weather(test::few_or_all(10U, 60U));
}

TEST_CASE("weather: nor do they in many seeds", "[long]") {
    check_bad_weather(1'500);
}

TEST_CASE("weather: snapshots in tiny pieces raise no alarm on a slow link, alone or in shards") {
    const properties::Margins margins;
    passing_rare_run("lockstepd-narrow-links", 278'124'575'432'223);
    passing_run("lockstepd-slow-links", 16, {"raft.snapshot_piece=16", "raft.snapshot_every=20"});
    CHECK(margins.highest().at("AVAIL-4 follower") <= 75);
}

TEST_CASE("weather: a member may need a round trip for each of many pieces") {
    passing_run("lockstepd-slow-links", 1,
                {"raft.snapshot_piece=16", "raft.snapshot_every=20", "network.per_kib=0s",
                 "network.delay=50ms..60ms"});
}

TEST_CASE("weather: a dead connection is replaced within the promised time") {
    const properties::Margins margins;
    passing_run("lockstepd-long-leases", 1, {"service_settings.connections=true"});
    CHECK(margins.highest().at("dead-connection-is-closed") >= 50);
}

TEST_CASE("scale: the adversary's names collide, and the numbers after their hashes are taken") {
    const std::vector<std::string> sets{"service_settings.colliding_names=true",
                                        "service_settings.long_name=0", "cluster.locks=9"};
    const auto settings =
        adversary::at_scale(harness::resolve(load_scenario("adversary-node", sets).value(), 1));
    std::multiset<std::uint32_t> hashes;
    for (const std::string& name : settings.locks)
        hashes.insert(static_cast<std::uint32_t>(hash_bytes(std::as_bytes(std::span(name)))));
    const std::uint32_t lowest = *hashes.begin();
    CHECK(hashes.count(lowest) == 4);
    CHECK(hashes.count(lowest + 1) == 2);
    CHECK(hashes.count(UINT32_MAX) == 2);
}

TEST_CASE("scale: a name of the greatest length, with letters that need escapes, is a good name") {
    const std::vector<std::string> sets{"service_settings.long_name=1024", "cluster.locks=1"};
    const auto settings =
        adversary::at_scale(harness::resolve(load_scenario("adversary-node", sets).value(), 1));
    CHECK(settings.locks.back().size() == 1'024);
    CHECK_THAT(settings.locks.back(), Catch::Contains("+ %"));
    for (const char* scenario : {"adversary-node", "adversary-client"})
        passing_run(scenario, 1, sets);
}

TEST_CASE("scale: leases of an hour hold, and cost about as many steps as short ones") {
    const auto outcome_at = [](const std::string& scale) {
        return passing_run("adversary-server", 1,
                           {"lease.ttl=5s", "service_settings.time_scale=" + scale});
    };
    const Outcome small = outcome_at("1");
    const Outcome large = outcome_at("720");
    CHECK(large.simulated > small.simulated * 200);
    CHECK(large.steps < small.steps * 3);
}

TEST_CASE("scale: a client whose clock is slow may end a long watch late") {
    for (std::uint64_t seed = 1; seed <= test::few_or_all(1U, 8U); ++seed)
        passing_run("adversary-client", seed, {"lease.ttl=100s"});
}

TEST_CASE("scale: a long queue of calls is worked off without an alarm") {
    const Outcome outcome =
        passing_run("adversary-node", 700'114'048,
                    {"service_settings.coups=false", "service_settings.mixed_options=false"},
                    {.keep_log = true, .keep_messages = true});
    std::map<sim::SimTime, int> releases_at;
    int most_at_once = 0;
    for (const LoggedEvent& event : outcome.log)
        if (const auto* line = std::get_if<MessageLine>(&event.what);
            line != nullptr && line->text.contains("DELETE /locks/"))
            most_at_once = std::max(most_at_once, ++releases_at[event.at]);
    CHECK(most_at_once >= 60);
}

TEST_CASE("scale: a long time without a commit raises no alarm") {
    const Outcome outcome = passing_rare_run("lockstepd-promises", 700'103'012);
    CHECK(outcome.downtime.value_or(TimeWithoutService()).length >= Duration{9'000'000'000});
}

TEST_CASE("scale: a follower that lacks a long log catches up without an alarm", "[long]") {
    const Outcome outcome =
        passing_run("minority-partition", 1,
                    {"raft.snapshot_every=100000", "cluster.locks=20", "cluster.clients=14",
                     "workload.think=1ms", "workload.hold=1ms", "run.faults_for=31s"},
                    {.keep_log = true});
    std::map<sim::ProcessId, std::uint64_t> last_index;
    std::uint64_t most_missing = 0;
    for (const LoggedEvent& logged : outcome.log) {
        const auto* appended =
            std::get_if<events::Appended>(std::get_if<events::Event>(&logged.what));
        if (appended == nullptr) continue;
        last_index[logged.process] = appended->index.value;
        const auto [shortest, longest] = std::ranges::minmax(last_index | std::views::values);
        most_missing = std::max(most_missing, longest - shortest);
    }
    CHECK(most_missing >= 10'000);
}

}  // namespace lockstep::harness::large_world
