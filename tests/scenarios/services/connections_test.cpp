// Tests that each simulated client library loses its lock in the same situations as the real
// library. Also tests that the report correctly blames either the library or the service.
#include "harness/catalogue.hpp"
#include "tests/scenarios/services/model_runs.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/places.hpp"
#include "tools/repro/narrator.hpp"

#include <string>
#include <vector>

namespace lockstep::test::connections {
namespace {

using properties::PropertyId;
using Sets = std::vector<std::string>;

constexpr const char* as_before = "service_settings.real_connections=false";

/// Runs cases/<name>.toml with several seeds. Returns the cause that Lockstep reports for each run
/// that misses the scenario's own availability requirement (LIVE-5).
std::vector<std::string> causes(const std::string& name, Sets sets, std::uint64_t seeds = 3) {
    sets.emplace_back("run.budget=unlimited");
    const auto scenario = harness::load_scenario(
        std::string(places::source_dir) + "/tests/scenarios/services/cases/" + name + ".toml",
        sets);
    if (!scenario) FAIL(harness::error_text(scenario.error()));
    std::vector<std::string> all;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        const harness::Outcome run =
            harness::run(scenario.value(), seed, {.keep_log = true, .keep_messages = true});
        const properties::Report& report =
            run.reports.at(static_cast<std::size_t>(PropertyId::Live5));
        if (report.first)
            all.push_back(
                repro::explain(run, harness::resolve(scenario.value(), seed), *report.first).cause);
    }
    return all;
}

std::size_t losses(const std::string& name, const Sets& sets, std::uint64_t seeds = 3) {
    return causes(name, sets, seeds).size();
}

std::string cause(const std::string& name, const Sets& sets = {}) {
    const std::vector<std::string> all = causes(name, sets, 1);
    REQUIRE(all.size() == 1);
    return all.front();
}

}  // namespace

using Catch::Contains;

TEST_CASE("connections: a leader of etcd that hangs costs more short leases than long ones") {
    const std::uint64_t seeds = few_or_all(10U, 24U);
    const auto lost = [seeds](const char* ttl, const char* more = "fault[1].kind=pause") {
        return losses("etcd-leader-hangs", {ttl, more, "workload.hold=60s"}, seeds);
    };
    const std::size_t short_leases = lost("lease.ttl=5s");
    CHECK(short_leases >= lost("lease.ttl=15s") + seeds / 5);
    CHECK(short_leases >= lost("lease.ttl=5s", as_before) + seeds / 5);
    CHECK(lost("lease.ttl=5s", "fault[1].kind=crash-kill") <= seeds / 10);
}

TEST_CASE("connections: client-go stays with a silent API server, and with a healthy one") {
    const std::uint64_t seeds = few_or_all(2U, 6U);
    std::size_t lost = 0;
    for (const char* peers : {"fault[1].peers=n1", "fault[1].peers=n2", "fault[1].peers=n3"}) {
        lost += losses("kubernetes-silent-server", {peers}, seeds);
        CHECK(losses("kubernetes-silent-server", {peers, as_before}, 1) == 0);
    }
    // Expect one lost lock for each seed. The loop silenced each of the three servers in turn, and
    // only the server that the holder is connected to matters.
    CHECK(lost == seeds);
    lost = 0;
    for (const char* aim : {"fault[1].aim=n1", "fault[1].aim=n2", "fault[1].aim=n3"}) {
        lost += losses("kubernetes-paused-server", {aim}, seeds);
        CHECK(losses("kubernetes-paused-server", {aim, "fault[1].kind=crash-kill"}, 1) == 0);
    }
    CHECK(lost == seeds);
}

TEST_CASE("connections: a holder that listens to ZooKeeper gives up when it is disconnected") {
    const std::string name = "zookeeper-disconnected";
    const std::string brief = "workload.hold=70s";
    CHECK_THAT(cause(name, {brief}), Contains("is disconnected") && Contains("lease still holds"));
    CHECK(losses(name, {brief, "service_settings.stops_when=expired"}, 1) == 0);
    // All servers drop their clients when the leader dies.
    CHECK(losses(name, {brief, "fault[1].aim=leader"}) == 3);
    std::size_t lost = 0;
    for (const char* aim : {"fault[1].aim=n1", "fault[1].aim=n2", "fault[1].aim=n3"})
        lost += losses(name, {brief, aim}, 1);
    // At least one server is neither the leader nor the holder's server. The holder keeps its lock
    // when the fault hits that server.
    CHECK(lost < 3);
}

TEST_CASE("connections: ZooKeeper's client loses its session if answers turn slow") {
    const auto lost = [](const char* extra, Sets sets = {}) {
        sets.push_back(std::string("fault[1].extra=") + extra);
        return losses("zookeeper-slow-answers", sets, 2);
    };
    // ZooKeeper 3.8.0 kept its session at round trips of 2 s, and lost it at 4 to 8 s.
    for (const char* stops : {"never", "expired", "disconnected"}) {
        INFO(stops);
        const Sets sets{"cluster.servers=3", std::string("service_settings.stops_when=") + stops};
        CHECK(lost("1s", sets) == 0);
        CHECK(lost("2s", sets) == 2);
        CHECK(lost("4s", sets) == 2);
    }
    // With one server, a new connection may take the whole session timeout.
    CHECK(lost("2s", {"cluster.servers=1"}) == 0);
    CHECK(lost("3s", {"lease.ttl=30s"}) == 0);
    CHECK(lost("3s", {"fault[1].for=2s"}) == 0);
    CHECK(lost("3s", {"service_settings.real_timeouts=false"}) == 0);
    CHECK_THAT(cause("zookeeper-slow-answers"), Contains("leaves its server"));
}

TEST_CASE("connections: a late answer to ZooKeeper's ping does not confirm a later ping") {
    const models::Runs runs(
        "zookeeper",
        "{kind='delay', aim='holder', peers=['servers'], direction='in', extra='2s', at='10s', "
        "for='60s'}, {kind='cut', aim='holder', peers=['servers'], direction='out', at='40s', "
        "for='30s'}",
        models::leading("lease.renew_every=1s"), 1);
    CHECK(runs.held(PropertyId::Lock3));
}

TEST_CASE("connections: a retry that opens a session gives it a whole lease") {
    const auto scenario =
        harness::load_scenario(std::string(places::source_dir) +
                                   "/tests/scenarios/services/cases/consumers-open-twice.toml",
                               {});
    REQUIRE(scenario);
    for (std::uint64_t seed = 1; seed <= 6; ++seed) {
        const harness::Outcome run = harness::run(scenario.value(), seed);
        CHECK((run.reports.at(static_cast<std::size_t>(PropertyId::Belief1)).verdict ==
               properties::Verdict::Held));
    }
}

TEST_CASE("connections: a cause does not blame the service for a library or a setting") {
    const std::string brief = "workload.hold=150s";
    CHECK_THAT(cause("redis-renewals-end", {brief, "fault[1].at=25s", "lease.renew_every=3s"}),
               Contains("lease expired") && Contains("stops renewing after an error") &&
                   !Contains("a service that drops"));
    for (const char* limit : {"workload.served_within=10s", "workload.served_within=32s"})
        CHECK_THAT(cause("consul-slow-takeover", {brief, limit}),
                   Contains("two TTLs of 15 s, and then for the lock delay of 15 s") &&
                       !Contains("does not reach"));
    const models::Runs cut_off("redis", models::holder_cut_off,
                               models::leading("workload.must_survive=true"), 1);
    CHECK(cut_off.blames(PropertyId::Live5, "was cut off"));
    const models::Runs given_up(
        "redis", "{kind='pause', aim='n1', at='10s', for='6s'}",
        models::leading("workload.must_survive=true service_settings.renewal=until-error"), 1);
    CHECK(given_up.blames(PropertyId::Live5, "stops renewing after an error"));
    const models::Runs polling("redis", "",
                               "service_settings.retry=40s workload.served_within=5s "
                               "workload.hold=3s workload.think=1ms..9s");
    CHECK(polling.blames(PropertyId::Live5, "has not asked again"));
    // Redis forgets the lock in this crash, so the report must not blame an expired lease.
    const models::Runs forgetful("redis", "{kind='crash-kill', aim='n1', at='12s', for='100ms'}",
                                 models::leading("cluster.servers=1 workload.must_survive=true"),
                                 1);
    CHECK(forgetful.always(PropertyId::Live5));
    CHECK_FALSE(forgetful.blames(PropertyId::Live5, "lease expired"));
}

TEST_CASE("connections: DynamoDB's former timeout lets a scenario of 0.7.0 pass again") {
    CHECK(losses("dynamodb-of-0.7", {}) > 0);
    CHECK(losses("dynamodb-of-0.7", {"service_settings.timeout=1s"}) == 0);
}

}  // namespace lockstep::test::connections
