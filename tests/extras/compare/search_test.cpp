#include "extras/compare/search.hpp"

#include "extras/compare/compare_json.hpp"
#include "extras/compare/costs_table.hpp"
#include "extras/compare/row_facts.hpp"
#include "extras/compare/verdict.hpp"
#include "tests/extras/compare/compared.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"

#include <cstdlib>
#include <map>
#include <string>
#include <vector>

namespace lockstep::test::searching {
namespace {

using compare::Harm;
using compare::Sample;
using compare::Strength;

/// With the service's first row, which has its defaults.
compare::Experiment experiment_of(const std::string& service, const std::string& trouble,
                                  const std::vector<std::string>& sets = {}) {
    const auto made =
        compare::Experiment::of(compare::rows_of({service}).value().front(), trouble, sets);
    if (!made) FAIL(made.error().message);
    return made.value();
}

bool ever_harms(const compare::Experiment& experiment, Strength strength, Harm harm) {
    for (std::uint64_t seed = 1; seed <= 20; ++seed)
        if (compare::does_harm(experiment, {seed, strength}, harm, Duration::max())) return true;
    return false;
}

}  // namespace

TEST_CASE("search: finds the weakest harmful fault of all seeds in few runs") {
    int runs = 0;
    const Sample point = compare::breaking_point({1, 3'600'000}, 1, 20, [&](const Sample& sample) {
        ++runs;
        return sample.strength >= (sample.seed == 7 ? 45'300 : 60'000);
    });
    CHECK(point.seed == 7);
    CHECK(point.strength == 46'000);
    CHECK(runs < 45);
    CHECK(compare::breaking_point({1, 500}, 1, 1, [](const Sample&) { return true; }).strength ==
          compare::weakest);
}

TEST_CASE("search: each column breaks a lock that holds without faults") {
    const std::map<std::string, std::string> victims{{"leader-paused", "redis-failover"},
                                                     {"failover", "redis-failover"},
                                                     {"frequent-elections", "raft"},
                                                     {"many-waiters", "postgres"}};
    const auto columns = compare::columns_of({});
    for (const compare::Column& column : every_nth_or_all(4, columns.value())) {
        if (column.scenario == compare::calm_scenario) continue;
        const std::string service =
            victims.contains(column.scenario) ? victims.at(column.scenario) : "redis";
        const auto prepared =
            compare::prepare({{service}, {compare::calm_scenario, column.scenario}, {}});
        const compare::Comparison& table = prepared.value();
        const auto word = [&](std::size_t row, std::size_t which) {
            compare::Trial trial = table.trial(row, which);
            const compare::Experiment& experiment = trial.experiment;
            for (std::uint64_t seed = 1; seed <= 10 && !trial.cell.worst(); ++seed)
                trial.cell.add(
                    compare::run_for_cell(experiment.at(experiment.strength_of_run(0)), seed),
                    table.costs[row].normal_vacancy(experiment), trial.random_faults);
            return compare::word_of(trial);
        };
        bool broken = false;
        for (std::size_t row = 0; row < table.rows.size() && !broken; ++row) {
            const std::string result = word(row, 1);
            broken = (result == "lost" || result == "two" || result == "stuck") &&
                     word(row, 0) == "held";
        }
        INFO(column.scenario);
        CHECK(broken);
    }
}

TEST_CASE("search: breaking points are within 20% of those of real servers") {
    // extras/models/README.md says how these were measured.
    const std::map<std::string, Strength> real{
        {"redis", 20'700}, {"etcd", 41'500}, {"zookeeper", 27'500}, {"consul", 37'600}};
    for (const auto& [service, measured] : real)
        for (const char* trouble : {"paused-holder", "holder-cut-off"}) {
            INFO(service + " " + trouble);
            const compare::Experiment experiment = experiment_of(service, trouble);
            CHECK(ever_harms(experiment, measured * 12 / 10, Harm::TwoHolders));
            if (service == "redis" || std::getenv("LOCKSTEP_LONG_TESTS") != nullptr)
                CHECK_FALSE(ever_harms(experiment, measured * 8 / 10, Harm::TwoHolders));
        }
}

TEST_CASE("search: a pause outlasts Consul's doubled TTL and its lock delay") {
    const compare::Comparison searched = compared({{"consul"}, {"paused-holder"}, {}}, 1);
    CHECK(compare::verdict_of(searched.trial(0, 0)).starts_with("loses updates from a pause of "));
    CHECK(searched.trial(0, 0).points.at(Harm::LostUpdate).strength > 37'000);
    const auto fixed =
        experiment_of("consul", "paused-holder", {"fault[1].for=45s", "run.faults_for=70s"});
    CHECK_FALSE(fixed.searches());
    CHECK(ever_harms(fixed, fixed.strongest(), Harm::LostUpdate));
}

TEST_CASE("search: Redis loses a lock in a failover, and waiting for a replica is not enough") {
    const auto usual = experiment_of("redis-failover", "failover");
    CHECK(ever_harms(usual, usual.strength_of_run(0), Harm::LostUpdate));
    const auto users =
        experiment_of("redis-failover", "failover",
                      {"lease.ttl=60s", "workload.hold=35s..50s", "run.faults_for=130s"});
    CHECK(ever_harms(users, users.strongest(), Harm::LostUpdate));
    const auto waits =
        experiment_of("redis-failover", "failover",
                      {"service_settings.down_after=5s", "service_settings.wait_for_replicas=1"});
    REQUIRE(waits.strength_of_run(2) == 1'000);
    CHECK(ever_harms(waits, 1'000, Harm::TwoHolders));
}

TEST_CASE("search: a deadline in the client does not repair a server that forgets") {
    const auto careful =
        experiment_of("redis", "server-killed", {"service_settings.careful_client=true"});
    CHECK(ever_harms(careful, 100, Harm::TwoHolders));
}

TEST_CASE("search: one slow clock breaks locks whose waiters count the lease") {
    CHECK(ever_harms(experiment_of("dynamodb", "clock-rates"), 10'000, Harm::TwoHolders));
    const auto kubernetes = experiment_of("kubernetes", "clock-rates");
    CHECK(ever_harms(kubernetes, 40'000, Harm::TwoHolders));
    CHECK_FALSE(ever_harms(kubernetes, 10'000, Harm::TwoHolders));
}

TEST_CASE("search: rows have the lease of their library, unless the user sets one") {
    const std::map<std::string, std::string> leases{{"etcd", "60 s"},     {"zookeeper", "40 s"},
                                                    {"consul", "15 s"},   {"kubernetes", "15 s"},
                                                    {"dynamodb", "20 s"}, {"redis", "30 s"}};
    for (const auto& [service, lease] : leases) {
        const auto facts =
            compare::facts_of(compare::prepare({{service}, {"paused-holder"}, {}}).value(), 0);
        CHECK(facts.lease == lease);
        CHECK(facts.client.ends_with(systems::find(service)->version));
        CHECK(experiment_of(service, "paused-holder", {"lease.ttl=11s"}).at(1'000).lease.ttl.max ==
              seconds(11));
    }
}

TEST_CASE("search: rows recommend no token that can start again") {
    const std::map<std::string, std::string> tokens{{"consul", "ModifyIndex"},
                                                    {"zookeeper", "czxid"},
                                                    {"etcd", "CreateRevision"},
                                                    {"redis", "none"},
                                                    {"kubernetes", "none"}};
    for (const auto& [service, token] : tokens) {
        const auto facts =
            compare::facts_of(compare::prepare({{service}, {"paused-holder"}, {}}).value(), 0);
        CHECK(facts.token.contains(token));
        CHECK(facts.fences == (token != "none"));
    }
}

TEST_CASE("search: a lock without renewals holds only for short work") {
    const compare::Comparison table = compared({{"redis"}, {"holder-cut-off"}, {}}, 1);
    REQUIRE(table.rows.back().changes == std::vector<std::string>{"renewal=none"});
    const compare::Trial& trial = table.trial(table.rows.size() - 1, 0);
    CHECK(compare::brief_of(trial).ends_with("short work"));
    CHECK(compare::verdict_of(trial).ends_with("if the work ends before the lease"));
}

TEST_CASE("search: the holder is not blamed for a lease that an old leader revoked") {
    const compare::Comparison table = compared({{"etcd"}, {"leader-paused"}, {}}, 10);
    CHECK(table.trial(1, 0).why.starts_with("The service ended a lease too early"));
}

TEST_CASE("search: costs that were not measured are not zero") {
    const auto not_run = compare::prepare({{"etcd"}, {"no-faults"}, {}});
    const compare::CostsTable table = compare::costs_table(not_run.value());
    for (const std::string& cell : table.rows.front()) CHECK(cell == "-");
    const std::string json = compare::comparison_json(not_run.value(), {});
    CHECK(json.contains("p50_ns\": null"));
    CHECK(!json.contains("p50_ns\": 0"));
}

}  // namespace lockstep::test::searching
