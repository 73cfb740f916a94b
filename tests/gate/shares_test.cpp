// How the gate divides its time between services.
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/settled.hpp"
#include "tools/gate/gate_totals.hpp"

#include <nlohmann/json.hpp>

#include <chrono>
#include <string>

namespace lockstep::test::gate_shares {

TEST_CASE("gate: the summary names the two services that took the most time") {
    using std::chrono::milliseconds;
    gate::GateReport report{{}, nothing_settled()};
    report.service_times = {{"lockstepd", milliseconds(700)}};
    CHECK(gate::shares_sentence(report).empty());
    report.service_times.push_back({"raft", milliseconds(250)});
    report.service_times.push_back({"etcd", milliseconds(50)});
    CHECK(gate::shares_sentence(report) ==
          "lockstepd 70%, raft 25%, etcd 5% of 1 s of processor time");
    report.service_times.back().time = milliseconds(30);
    report.service_times.push_back({"redis", milliseconds(20)});
    CHECK(gate::shares_sentence(report) ==
          "lockstepd 70%, raft 25%, others 5% of 1 s of processor time");
}

TEST_CASE("gate: the report has the processor time of each service") {
    const program::Folder folder;
    const auto gate = folder.lockstep_says(
        "gate calm calm-on-lockstepd --corpus 2 --seeds 0 --json g.json --summary g.md -v");
    INFO(gate.out);
    CHECK(says(gate, "\n  services      "));
    CHECK(folder.read("g.md").contains("% of "));
    const auto services = nlohmann::json::parse(folder.read("g.json"))["summary"]["services"];
    REQUIRE(services.size() == 2);
    CHECK(services[0]["processor_ms"] >= services[1]["processor_ms"]);
    CHECK(services[0]["processor_ms"] > 0);
}

// Scenarios take turns, so these shares hold wherever the budget ends a stage.
TEST_CASE("gate: lockstepd gets most swarm runs of the catalogue, whose sum is limited") {
    const program::Folder folder;
    folder.lockstep_says("gate --budget 1ms --twice 0 --json g.json");
    const auto report = nlohmann::json::parse(folder.read("g.json"));
    const auto& swarms = report["swarm"]["scenarios"];
    std::size_t of_lockstepd = 0;
    for (const std::string name : swarms) {
        INFO(name);
        if (name.contains("lockstepd"))
            ++of_lockstepd;
        else if (name != "no-pre-vote-chaos" &&  // lockstepd always asks for pre-votes
                 name != "busy-sessions" &&      // its twin is lockstepd-library
                 !name.starts_with("etcd-library"))
            CHECK(swarms.dump().contains('"' + name + "-on-lockstepd"));
    }
    CHECK(2 * of_lockstepd > swarms.size());
    const auto& stage = report["summary"]["stages"].back();
    CHECK(stage["planned"] > 10'000);
    CHECK(stage["planned"] < 20'000);
}

}  // namespace lockstep::test::gate_shares
