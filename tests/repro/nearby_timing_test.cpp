#include "tools/repro/nearby_timing.hpp"

#include "scenarios/plan/moves.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/scenario_text.hpp"
#include "tools/repro/repro.hpp"

#include <algorithm>
#include <cstdint>
#include <string>

namespace lockstep::test::timings {
namespace {

using Result = repro::Replay::Result;

/// The only server sleeps from the second acquire on, so the client waits about as long.
scenario::Scenario sleeping_server(const std::string& pause) {
    return scenario_from(R"(
cluster = { servers = 1, clients = 1 }
lease.ttl = "8s"
raft = { election_timeout_min = "400ms", election_timeout_max = "800ms" }
workload = { think = "1s", hold = "1ms", served_within = "3s" }
run = { faults_for = "9s", budget = "unlimited" }
fault = [{ kind = "pause", aim = "n1", when = { event = "acquire-called", nth = 2 }, for = ")" +
                         pause + "\" }]");
}

/// Returns a repro whose pause has become too short for its failure, with any seed.
repro::Repro faded_repro(const std::string& pause) {
    const harness::Outcome failing = harness::run(sleeping_server("5s"), 1);
    repro::Repro repro =
        repro::make_repro(sleeping_server(pause), failing, repro::fingerprints(failing).at(0));
    repro.build = "another";
    return repro;
}

TEST_CASE("timings: a failure that no seed shows is found at nearby times") {
    const repro::Repro repro = faded_repro("2700ms");
    REQUIRE(repro::replay(repro).result == Result::Held);
    const repro::Replay found = repro::replay_any_seed(repro);
    CHECK(found.result == Result::FailsAgain);
    CHECK(found.others_held == found.other_seeds);
    CHECK(found.other_timings > 0);
    REQUIRE(found.retimed);
    const repro::Repro kept =
        repro::make_repro(found.retimed.value_or(repro.scenario), found.outcome, repro.fingerprint);
    CHECK(repro::replay_doubt(kept).empty());
}

TEST_CASE("timings: faults and operations move only a little") {
    const scenario::Scenario written = scenario_from(R"(
cluster.servers = 3
lease.ttl = "2s"
run.faults_for = "6s"
fault = [{ kind = "pause", aim = "n1", at = "3s", for = "3s" }]
operation = [{ kind = "transfer", aim = "n2", at = "4s" }]
)");
    const auto is_near = [](Duration a, Duration b) {
        return std::max(a - b, b - a) <= milliseconds(500);
    };
    std::uint64_t moved_operations = 0;
    for (std::uint64_t number = 1; number <= 100; ++number) {
        const scenario::Scenario nearby = repro::nearby_timing(written, number).value_or(written);
        CHECK(nearby != written);
        CHECK(nearby == repro::nearby_timing(written, number));
        CHECK(is_near(nearby.faults.at(0).start, seconds(3)));
        CHECK(is_near(nearby.faults.at(0).duration, seconds(3)));
        CHECK(is_near(nearby.operations.at(0).at, seconds(4)));
        if (nearby.operations != written.operations) ++moved_operations;
    }
    CHECK(moved_operations > 90);
}

TEST_CASE("timings: the adversary keeps the kinds and the servers of its moves") {
    scenario::Scenario written;
    written.service_settings = {{scenario::moves_setting, "elect n2 all 0; kill leader 3 17"}};
    std::uint64_t changed = 0;
    for (std::uint64_t number = 1; number <= 20; ++number) {
        const auto nearby = repro::nearby_timing(written, number);
        if (!nearby) continue;
        ++changed;
        const std::string moves = nearby->service_settings.begin()->second;
        CHECK(moves.starts_with("elect n2 "));
        CHECK(moves.contains("; kill leader "));
        CHECK(nearby->run == written.run);
    }
    CHECK(changed > 15);
}

}  // namespace
}  // namespace lockstep::test::timings
