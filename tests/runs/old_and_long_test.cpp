// Runs that start old, runs that last long, and the defaults that users get.
#include "core/client/client.hpp"
#include "core/node/config.hpp"
#include "harness/catalogue.hpp"
#include "harness/judge.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "scenarios/plan/age.hpp"
#include "scenarios/services/raft/server_settings.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"

#include <cstdint>
#include <string>
#include <sys/resource.h>
#include <sys/wait.h>
#include <tuple>
#include <unistd.h>
#include <vector>

namespace lockstep::harness::old_and_long {
namespace {

scenario::Resolved resolved(const char* name, const std::vector<std::string>& sets,
                            std::uint64_t seed = 1) {
    return harness::resolve(load_scenario(name, sets).value(), seed);
}

auto values_of(const server::Config& c) {
    const raft::Config& r = c.raft;
    const lock::Limits& l = c.limits;
    return std::vector<std::uint64_t>{l.sessions,
                                      l.locks_per_session,
                                      l.requests_per_session,
                                      l.waiters,
                                      l.ended_nonces,
                                      l.idle_clients,
                                      c.pending,
                                      c.snapshot_every,
                                      c.large_table,
                                      c.log_bytes,
                                      c.expiries_at_once,
                                      r.max_entries_per_append,
                                      r.max_inflight_appends,
                                      r.max_tail_entries,
                                      r.max_snapshot_piece,
                                      r.max_append_bytes,
                                      r.pre_vote,
                                      r.announce_commits,
                                      c.checkpoint_every.has_value(),
                                      std::uint64_t(r.election_min.ns),
                                      std::uint64_t(r.election_max.ns),
                                      std::uint64_t(r.heartbeat.ns),
                                      std::uint64_t(c.hold_max.ns),
                                      std::uint64_t(c.lock_delay.ns)};
}

bool failed(const scenario::Scenario& scenario, const Outcome& outcome) {
    return !judge(demands_of(scenario, 1).value(), outcome).as_expected();
}

/// Runs in a process of its own, so that the memory of other tests does not count.
std::int64_t kib_for(const std::string& service, const std::string& set, const char* time) {
    std::vector<std::string> sets{
        "service=" + service,       "cluster.clients=10",
        "cluster.locks=10",         "workload.think=50ms..150ms",
        "workload.hold=10ms..50ms", std::string("run.faults_for=") + time};
    if (!set.empty()) sets.push_back(set);
    const scenario::Scenario scenario = load_scenario("calm", sets).value();
    const pid_t child = ::fork();
    if (child == 0) ::_exit(failed(scenario, run(scenario, 1)) ? 1 : 0);
    int status = 0;
    rusage usage{};
    REQUIRE(::wait4(child, &status, 0, &usage) == child);
    CHECK(status == 0);
    return usage.ru_maxrss;
}

}  // namespace

TEST_CASE("age: numbers begin just below the age, and most runs have no young process") {
    const std::uint64_t age = GENERATE(128ULL, 65'536ULL, 1ULL << 31, 1ULL << 32);
    int all_old = 0;
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
        const scenario::Age drawn(resolved("chaos", {"cluster.age=" + std::to_string(age)}, seed));
        CHECK(age - drawn.with_term({}).hard.term.value - 1 < 8);
        CHECK(age - drawn.first_index().value - 1 < 128);
        bool are_old = true;
        for (NodeId id(1); id.value <= 8; id = id.next()) {
            const Duration uptime = drawn.uptime(id, 1);
            const Duration left = milliseconds(static_cast<std::int64_t>(age)) - uptime;
            CHECK((uptime.ns == 0 || (left.ns >= 0 && left <= seconds(20))));
            are_old = are_old && age - drawn.counters(id, 1) - 1 < 128 &&
                      (uptime.ns > 0) == (age > 65'536);
        }
        all_old += are_old ? 1 : 0;
    }
    CHECK(all_old > 30);
    CHECK(scenario::Age(resolved("chaos", {})).counters(NodeId(1), 1) == 0);
}

TEST_CASE("age: the events of an old run have old terms, tokens and request numbers") {
    const test::program::Folder folder;
    const std::string service = GENERATE("raft", "lockstepd");
    const auto answer = folder.lockstep_says(
        "run leader-crash-after-grant --events - --set cluster.age=4294967296 --set service=" +
        service);
    CHECK(answer.code == 0);
    for (const char* field : {"\"term\":42949672", "\"token\":4294967", "\"index\":4294967"})
        CHECK(answer.out.contains(field));
    if (service == "raft") CHECK(answer.out.contains("\"seq\":4294967"));
}

TEST_CASE("defaults: the simulated servers have the settings that users get") {
    CHECK(values_of(services::server_settings(resolved("calm", {}))) ==
          values_of(server::Config()));
    CHECK(values_of(services::server_settings(resolved("lockstepd-defaults", {}))) ==
          values_of(node::Config().server));
    const scenario::Resolved plain = resolved("calm", {});
    const client::Config client;
    CHECK(std::tie(plain.ttl, plain.renew_every, plain.drift_bound.value, plain.margin) ==
          std::tie(client.ttl, client.renew_every, client.drift_bound.value, client.margin));
}

TEST_CASE("damage: a changed bit hits only the servers of lockstepd, which go on") {
    const std::string service = GENERATE("lockstepd", "raft");
    scenario::Scenario scenario = load_scenario("calm", std::vector{"service=" + service}).value();
    sim::Fault& damage = scenario.faults.emplace_back();
    damage.kind = sim::FaultKind::DamageFrame;
    damage.aim = {sim::Aim::By::Role, "leader"};
    damage.start = seconds(10);
    for (std::uint64_t seed = 1; seed <= 5; ++seed) {
        const Outcome outcome = run(scenario, seed);
        CHECK_FALSE(failed(scenario, outcome));
        REQUIRE(outcome.faults.size() == 1);
        CHECK(outcome.faults.front().started == (service == "lockstepd" ? 1 : 0));
    }
}

TEST_CASE("memory: a run that lasts ten times as long needs hardly more", "[long]") {
    const auto [service, set] = GENERATE(table<std::string, std::string>({
        {"raft", ""},
        {"etcd", ""},
        {"redis", "cluster.servers=1"},
        {"zookeeper", ""},
        {"lockstepd", "service_settings.client=drawn"},
        {"lockstepd", "service_settings.client=library"},
        {"lockstepd", "service_settings.client=wrapper"},
        {"lockstepd", "service_settings.leave_every=20s"},
        {"lockstepd", "network.loss=1%"},
    }));
    CAPTURE(service, set);
    // A run keeps its list of restarts and lost messages.
    const bool has_trouble = set.ends_with("20s") || set.starts_with("network");
    const std::int64_t allowed_kib = has_trouble ? 10'000 : 4'000;
    const std::int64_t in_short_run = kib_for(service, set, "3m");
    CHECK(kib_for(service, set, "30m") <= in_short_run + allowed_kib);
}

TEST_CASE("audit: a server may refuse copies of a renewal that piled up during its pause",
          "[long]") {
    const std::vector<std::string> sets{"service=lockstepd",
                                        "service_settings.calls_max=16",
                                        "service_settings.client=session",
                                        "cluster.servers=1",
                                        "lease.ttl=1s",
                                        "run.audits=true"};
    scenario::Scenario scenario = load_scenario("calm", sets).value();
    sim::Fault& pause = scenario.faults.emplace_back();
    pause.kind = sim::FaultKind::Pause;
    pause.aim = {sim::Aim::By::Role, "leader"};
    pause.start = seconds(10);
    pause.duration = seconds(15);
    for (std::uint64_t seed = 1; seed <= 20; ++seed)
        CHECK_FALSE(failed(scenario, run(scenario, seed)));
}

}  // namespace lockstep::harness::old_and_long
