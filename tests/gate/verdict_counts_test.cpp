// The counts with which a gate begins.
#include "core/base/format.hpp"
#include "harness/catalogue.hpp"
#include "harness/result/effects.hpp"
#include "harness/verdict/result_lines.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/effort.hpp"

#include <nlohmann/json.hpp>

#include <array>
#include <map>
#include <sstream>
#include <string>

namespace lockstep::test::verdict_counts {
namespace {

using nlohmann::json;
using program::Answer;
using program::Folder;
using program::says;
using Counts = std::map<std::string, std::uint64_t>;

std::string file(const std::string& name) {
    return std::string(places::source_dir) + "/tests/gate/files/" + name + ".toml";
}

Answer gate_of_three(const std::string& arguments) {
    return Folder().lockstep_says("gate --corpus 3 --seeds 0 --twice 0 --no-shrink " + arguments);
}

/// Counts a run of four-faults. A lost lease is here what the worker's own client reports.
void recount(const std::string& events, Counts& counts) {
    constexpr std::array faults{"pauses", "clock_drifts", "partitions", "crashes", "crashes"};
    std::istringstream lines(events);
    std::string leader;
    for (std::string line; std::getline(lines, line);) {
        if (line.contains(R"("event":"message)")) continue;
        const json event = json::parse(line);
        const std::string kind = event.at("event");
        if (kind == "fault-started") ++counts[faults.at(event.at("fault"))];
        if (kind == "grant-told") ++counts["grants"];
        if (kind == "loss-told") ++counts["leases_lost"];
        if (kind == "write-rejected") ++counts["late_writes_refused"];
        if (kind != "became-leader") continue;
        if (!leader.empty() && event.at("process") != leader) ++counts["leader_failovers"];
        leader = event.at("process");
    }
}

TEST_CASE("counts: the exported events give the figures of a verdict, also after a merge") {
    const Folder folder;
    const int seeds = few_or_all(3, 12);
    Counts own;
    for (int seed = 1; seed <= seeds; ++seed) {
        folder.lockstep_says(fmt::format("run four-faults --seed {} --events e.jsonl", seed));
        recount(folder.read("e.jsonl"), own);
    }
    REQUIRE(own.size() == 8);  // so none of them is zero

    const Answer gate = folder.lockstep_says(
        fmt::format("gate four-faults --corpus {} --seeds 0 --json g.json 2>/dev/null", seeds));
    INFO(gate.out);
    CHECK(
        gate.out.starts_with(fmt::format("PASSED  {0} runs (0 new seeds, {0} fixed) of ", seeds)));
    for (const std::string& text :
         {fmt::format("{} pauses, {} clock drifts, {} partitions, {} crashes; {} leader failovers",
                      own["pauses"], own["clock_drifts"], own["partitions"], own["crashes"],
                      own["leader_failovers"]),
          fmt::format("mutual exclusion under fencing   in {} runs; fencing had to act", seeds),
          fmt::format("no lost grant                    in {} runs; ", seeds),
          fmt::format("cost       {} holder", own["leases_lost"]), std::string("\ngate: passed")})
        CHECK(says(gate, text));
    for (const char* bookkeeping : {"budget", "minimums", "--rates"})
        CHECK_FALSE(says(gate, bookkeeping));

    const json counts = json::parse(folder.read("g.json")).at("counts");
    for (const auto& [name, count] : own)
        CHECK((counts.contains(name) ? counts : counts.at("injected")).at(name) == count);
    for (const char* shard : {"1/2", "2/2"})
        folder.lockstep_says(
            fmt::format("explore four-faults --seeds {} --out r --shard {}", seeds, shard));
    folder.lockstep_says("merge r --json m.json");
    CHECK(json::parse(folder.read("m.json")).at("counts") == counts);
}

TEST_CASE("counts: nearly each run of four-faults has its four faults and tests both promises") {
    using enum properties::PromiseId;
    const auto scenario = harness::load_scenario("four-faults", {}).value();
    const std::uint64_t seeds = few_or_all(40, 1'000);
    std::uint64_t whole = 0;
    std::uint64_t with_late_write = 0;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        const harness::Outcome run = harness::run(scenario, seed);
        REQUIRE(judge({}, run).as_expected());
        REQUIRE(run.faults.size() == 4);
        if (!std::ranges::contains(run.faults, 0U, &harness::FaultCount::started) &&
            run.effects[harness::Effect::Failovers] > 0 &&
            result_of(ExclusionUnderFencing, run) == harness::PromiseResult::Held &&
            result_of(NoLostGrant, run) == harness::PromiseResult::Held)
            ++whole;
        if (run.effects[harness::Effect::LateWritesRefused] > 0) ++with_late_write;
    }
    CAPTURE(whole, with_late_write);
    CHECK(whole * 100 >= seeds * 95);
    CHECK(with_late_write * 4 >= seeds);
}

TEST_CASE("counts: a killed leader is a failover only if another server takes over") {
    const Folder folder;
    const std::string scenario = folder.write("s.toml", "fault = [{kind = 'failover', at = '5s'}]");
    CHECK(says(gate_of_three(scenario), "3 crashes; 3 leader failovers"));
    CHECK(says(gate_of_three(scenario + " --set service=etcd"), "3 crashes; 3 leader failovers"));
    CHECK(says(gate_of_three(scenario + " --set cluster.servers=1"),
               "3 crashes; 0 leader failovers"));
}

TEST_CASE("counts: fencing that holds beyond the drift bound counts as held") {
    for (const std::string& scenario :
         {file("slow-clock"), std::string("clock-fast-beyond-bound")}) {
        const Answer gate = gate_of_three(scenario);
        INFO(gate.out);
        CHECK(gate.code == 0);
        CHECK(says(gate, "held       mutual exclusion under fencing   in 3 runs"));
        CHECK(says(
            gate,
            "In 3 runs, clocks broke the drift bound. Mutual exclusion under fencing still held."));
        CHECK(says(gate, "two clients believed they held the lock in 3 runs"));
    }
    CHECK(says(gate_of_three("clock-fast-beyond-bound"), "excused    no lost grant"));
    const Answer unfenced = gate_of_three(file("slow-clock") + " --set resource.fencing=none");
    CHECK(says(unfenced, "FAILED  3 of 3 runs"));
    CHECK_FALSE(says(unfenced, "still held"));
    CHECK_FALSE(says(unfenced, "budget"));
}

TEST_CASE("counts: a run that could not have broken fencing has not tested it") {
    const Folder folder;
    const std::string alone =
        folder.write("s.toml", "cluster.clients = 1\nworkload.work_within = '9s'");
    for (const std::string& scenario :
         {alone, std::string("calm --set resource.fencing=write_only"),
          std::string("calm --set resource.kind=row")}) {
        const Answer gate = gate_of_three(scenario);
        INFO(gate.out);
        CHECK(says(gate, "not exercised\n             mutual exclusion under fencing"));
    }
    CHECK(
        says(gate_of_three("calm --set resource.kind=row --json -"), R"("result": "not tested")"));
}

TEST_CASE("counts: copies of a write are no further late writes") {
    CHECK(says(gate_of_three("pause-past-lease --set network.client_links=datagram --set "
                             "network.duplicate=50% --json -"),
               "\"late_writes_refused\": 3,"));
}

TEST_CASE("counts: a lease that a pause costs is counted, and that of a dead holder is not") {
    const std::string paused = file("pause-14s");
    CHECK(says(
        gate_of_three(paused),
        "0 holders were interrupted by the loss of their lock, with the built-in client library"));
    CHECK(says(gate_of_three(paused + " --set lease.ttl=10s"), "cost       3 holders"));
    CHECK(says(gate_of_three(paused + " --set lease.ttl=10s --set 'fault[1].kind=crash-kill'"),
               "cost       0 holders"));
    // The clients of lockstepd stop earlier, as `lease --pauses` assumes.
    CHECK(says(
        gate_of_three(paused + " --set service=lockstepd --set service_settings.client=library"),
        "3 holders were interrupted by the loss of their lock, with the C++ client of lockstepd"));
    CHECK(says(Folder().lockstep_says("explore --seeds 3 --no-out --set lease.ttl=10s " + paused),
               "cost       3 holders"));
}

}  // namespace
}  // namespace lockstep::test::verdict_counts
