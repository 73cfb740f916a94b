#include "scenarios/format/choices.hpp"

#include "scenarios/format/resolve.hpp"
#include "scenarios/format/scenario_fields.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tests/support/catch.hpp"

#include <map>
#include <set>

namespace lockstep::scenario {
namespace {

Scenario with_draws(const std::string& draws) {
    auto scenario = parse_scenario("[draw]\n" + draws, "test.toml");
    if (!scenario) FAIL(to_string(scenario.error()));
    return std::move(scenario).value();
}

}  // namespace

TEST_CASE("scenario: each seed takes one value of each key in [draw]") {
    const Scenario scenario = with_draws(
        "cluster.servers = [\"1\", \"3\", \"3\", \"5\"]\nlease.lock_delay = [\"off\", "
        "\"100ms..1s\"]\n");
    std::map<std::size_t, int> servers;
    std::set<std::int64_t> delays;
    for (std::uint64_t seed = 1; seed <= 400; ++seed) {
        const Resolved r = resolve(scenario, seed);
        ++servers[r.servers.size()];
        delays.insert(r.lock_delay.ns);
        CHECK((r.lock_delay.ns == 0 ||
               (r.lock_delay >= milliseconds(100) && r.lock_delay <= seconds(1))));
    }
    REQUIRE(servers.size() == 3);
    CHECK(servers[3] > servers[1] + servers[5] - 80);
    CHECK(delays.contains(0));
    CHECK(delays.size() > 100);
}

TEST_CASE("scenario: a drawn combination that is refused is drawn again") {
    const Scenario scenario =
        with_draws("cluster.servers = [\"1\", \"5\"]\ncluster.zones = [\"0\", \"3\"]\n");
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        const Resolved r = resolve(scenario, seed);
        CHECK((r.servers.size() == 5 || r.zones.empty()));
    }
}

TEST_CASE("scenario: one key's draw does not depend on the others") {
    const Scenario one = with_draws("cluster.locks = [\"1\", \"2\", \"3\"]\n");
    const Scenario two =
        with_draws("cluster.clients = [\"2\", \"3\"]\ncluster.locks = [\"1\", \"2\", \"3\"]\n");
    for (std::uint64_t seed = 1; seed <= 50; ++seed)
        CHECK(resolve(one, seed).locks == resolve(two, seed).locks);
}

TEST_CASE("scenario: what --set gives is not drawn") {
    Scenario scenario = with_draws("cluster.servers = [\"1\", \"5\"]\ncluster.locks = [\"2\"]\n");
    REQUIRE(apply_sets(scenario, {"cluster.servers=3"}));
    for (std::uint64_t seed = 1; seed <= 10; ++seed) {
        CHECK(resolve(scenario, seed).servers.size() == 3);
        CHECK(resolve(scenario, seed).locks.size() == 2);
    }
}

TEST_CASE("scenario: each seed draws the times of a fault from their ranges") {
    auto read = parse_scenario(
        "[[fault]]\nkind = \"pause\"\naim = \"holder\"\nat = \"5s..20s\"\nfor = \"1s..50s\"\n",
        "test.toml");
    REQUIRE(read);
    Scenario scenario = std::move(read).value();
    std::set<std::int64_t> starts;
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        const sim::Fault fault = resolve(scenario, seed).plan.front();
        CHECK((fault.start >= seconds(5) && fault.start <= seconds(20)));
        CHECK(fault.start + fault.duration <= scenario.run.faults_for);
        starts.insert(fault.start.ns);
    }
    CHECK(starts.size() > 150);
    const auto again = parse_scenario(to_toml(scenario), "again.toml");
    REQUIRE(again);
    CHECK(resolve(again.value(), 7).plan == resolve(scenario, 7).plan);
    REQUIRE(apply_sets(scenario, {"fault[1].at=3s"}));
    CHECK(resolve(scenario, 7).plan.front().start == seconds(3));
    REQUIRE(apply_sets(scenario, {"fault[1].at=7s..8s"}));
    CHECK(resolve(scenario, 7).plan.front().start >= seconds(7));
    CHECK(!apply_sets(scenario, {"fault[1].at=8s..7s"}));
    CHECK(!apply_sets(scenario, {"fault[1].kind=pause..cut"}));
    // Only few of the drawn pairs are possible.
    REQUIRE(apply_sets(scenario,
                       {"run.faults_for=60s", "fault[1].at=0s..50s", "fault[1].for=59900ms"}));
    for (std::uint64_t seed = 1; seed <= 20; ++seed)
        CHECK(resolve(scenario, seed).plan.front().start <= milliseconds(100));
    REQUIRE(apply_sets(scenario, {"fault[1].kind=loss", "fault[1].chance=10%..30%",
                                  "fault[1].at=1s", "fault[1].for=1s"}));
    const auto chance = resolve(scenario, 3).plan.front().ppm;
    CHECK((chance >= 100'000 && chance <= 300'000));
    // The fault needs only to go together with the drawn values.
    REQUIRE(apply_sets(scenario, {"draw.cluster.servers=5,7", "fault[1].aim=n5"}));
    CHECK(!apply_sets(scenario, {"draw.cluster.servers=3,1", "fault[1].aim=n5"}));
}

TEST_CASE("scenario: a cut of several processes separates two sides") {
    const auto plan_of = [](const std::string& aim) {
        auto read = parse_scenario(
            "[cluster]\nservers = 5\nzones = 3\n[[fault]]\nkind = \"cut\"\n"
            "at = \"5s\"\nfor = \"1s\"\naim = " +
                aim,
            "test.toml");
        if (!read) FAIL(to_string(read.error()));
        return resolve(read.value(), 1).plan;
    };
    const sim::FaultPlan side = plan_of(R"(["leader", "worker-a"])");
    REQUIRE(side.size() == 2);
    CHECK(side[0].aim == sim::Aim{sim::Aim::By::Role, "leader"});
    CHECK(side[0].peers == std::vector<std::string>{"others", "!worker-a"});
    CHECK(side[1].aim == sim::Aim{sim::Aim::By::Process, "worker-a"});
    CHECK(side[1].peers == std::vector<std::string>{"others", "!leader"});
    const sim::FaultPlan zone = plan_of(R"("zone-1")");
    REQUIRE(zone.size() == 2);
    CHECK(zone[0].peers == std::vector<std::string>{"others", "!" + zone[1].aim.name});
    CHECK(plan_of(R"("servers")").size() == 5);
    CHECK(plan_of(R"(["n2"])") == plan_of(R"("n2")"));
    CHECK(plan_of(R"(["n2", "n2"])").size() == 1);
    CHECK(plan_of(R"(["servers", "worker-a"])").size() == 6);
}

}  // namespace lockstep::scenario
