#include "harness/catalogue.hpp"
#include "harness/judge.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/first_patterns.hpp"

namespace lockstep::harness::wide_world {

/// Returns the number of steps of a run of `calm` that must hold.
std::uint64_t steps_with(std::vector<std::string> sets, std::uint64_t seed = 1) {
    sets.emplace_back("run.faults_for=5s");
    const Outcome outcome = run(load_scenario("calm", sets).value(), seed);
    INFO(sets.front() << " seed " << seed << " " << outcome.end_detail);
    CHECK((judge({}, outcome).as_expected() && !outcome.exercise.no_work));
    return outcome.steps;
}

bool passes(const char* name, std::uint64_t seed) {
    const auto kept = test::without_message_patterns(load_scenario(name, {}).value(), seed);
    return judge({}, run(kept, seed)).as_expected();
}

TEST_CASE("runs: elections succeed although two syncs take longer than a timeout") {
    for (const char* servers : {"cluster.servers=3", "cluster.servers=5"})
        for (std::uint64_t seed = 1; seed <= 5; ++seed)
            steps_with(
                {servers, "raft.election_timeout_min=150ms", "raft.election_timeout_max=200ms",
                 "raft.heartbeat=50ms", "disk.sync=110ms"},
                seed);
}

TEST_CASE("runs: bytes cost time on links and on disks") {
    const std::uint64_t free = steps_with({"workload.hold=1ms", "workload.think=50ms"});
    for (const char* cost : {"network.per_kib=500ms", "disk.per_kib=500ms"})
        CHECK(steps_with({cost, "workload.hold=1ms", "workload.think=50ms"}) < free / 2);
}

TEST_CASE("runs: audits do not change a run") {
    const scenario::Scenario audited = load_scenario("wide-storm", {}).value();
    scenario::Scenario plain = audited;
    plain.run.audits = false;
    for (std::uint64_t seed = 1; seed <= test::few_or_all(3U, 10U); ++seed)
        CHECK(run(audited, seed).digest == run(plain, seed).digest);
}

TEST_CASE("runs: forked logs, repeated renewals and forged requests raise no false alarm") {
    for (const auto& [name, seed] : {std::pair("wide-storm", 25'763),
                                     {"wide-storm", 9'287},
                                     {"wide-storm", 36'123},
                                     {"wide-storm", 37'118},
                                     {"wide-chaos", 9'018},
                                     {"wide-chaos", 98'394}}) {
        INFO(name << " seed " << seed);
        CHECK(passes(name, seed));
    }
}

TEST_CASE("runs: a rude client gives up a session that it guessed before its restart") {
    const auto kept = test::without_late_writes(load_scenario("storm", {}).value(), 1'000'007);
    CHECK(judge({}, run(kept, 1'000'007)).as_expected());
}

TEST_CASE("runs: a pause in the middle of a snapshot raises no false alarm") {
    CHECK(passes("wide-storm", 2'000'017));
}

TEST_CASE("runs: retries do not keep a slow log overloaded") {
    for (const std::uint64_t seed : {83'725, 85'034}) CHECK(passes("wide-chaos", seed));
}

TEST_CASE("runs: there may be more locks than resources") {
    CHECK(steps_with({"cluster.locks=1000"}) > 10'000);
}

TEST_CASE("runs: wide seeds are valid repros, with leases far below and above an election") {
    const scenario::Scenario wide = load_scenario("wide-storm", {}).value();
    int below = 0;
    int above = 0;
    for (std::uint64_t seed = 1; seed <= 100; ++seed) {
        const scenario::Resolved drawn = harness::resolve(wide, seed);
        CHECK(scenario::check(scenario::pinned(wide, drawn))
                  .error_or(scenario::Objection())
                  .message.empty());
        below += drawn.ttl * 2 < drawn.election_max ? 1 : 0;
        above += drawn.ttl > drawn.election_max * 8 ? 1 : 0;
    }
    CHECK(std::min(below, above) >= 5);
}

}  // namespace lockstep::harness::wide_world
