// Tests how the gate reports "mutual exclusion under fencing" and "no lost grant" in text, JSON and
// JUnit.
#include "core/base/joined.hpp"
#include "harness/catalogue.hpp"
#include "harness/report/counts_json.hpp"
#include "harness/result/effects.hpp"
#include "harness/services.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "sim/fault_parts.hpp"
#include "tests/cli/program.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/patterns.hpp"
#include "tests/support/settled.hpp"
#include "tools/gate/gate_verdict.hpp"
#include "tools/gate/promise_risks.hpp"
#include "tools/repro/shrink/simpler.hpp"

#include <nlohmann/json.hpp>

#include <initializer_list>
#include <string>
#include <vector>

namespace lockstep::test::promise_results {
namespace {

using harness::Effect;
using nlohmann::json;
using program::Answer;
using program::Folder;
using program::says;
using enum PropertyId;

std::string file(const std::string& name) {
    return std::string(places::source_dir) + "/tests/gate/files/" + name + ".toml";
}

/// Builds a gate report from made-up runs of the scenario `calm`.
class Gate {
public:
    Gate() {
        report.all.tallies.emplace_back("calm", harness::Demands());
        report.all.repeats.push_back({"calm", {}});
    }

    Gate& run(std::initializer_list<PropertyId> violated,
              std::initializer_list<Effect> risks = {}) {
        Outcome outcome = held_outcome(report.all.tallies[0].runs() + 1);
        outcome.figures.runs = 1;
        for (const Effect effect : {Effect::Runs, Effect::RunsWithRiskCounts})
            outcome.effects.add(effect);
        for (const Effect effect : risks) outcome.effects.add(effect);
        for (const PropertyId id : violated) violate(outcome, id, {}, "evidence");
        if (violated.size() > 0) report.failures.emplace_back().why = {*violated.begin(), "kind"};
        report.all.tallies[0].add(outcome);
        gate::count_run(report.run_counts, scenarios_, 0, {}, outcome);
        return *this;
    }
    Answer verdict() const { return {0, joined(gate::verdict_sentences(report), "\n")}; }
    json counts() const { return json::parse(counts_json(report.all.tallies)); }

    gate::GateReport report{{}, nothing_settled()};

private:
    std::vector<scenario::Scenario> scenarios_{harness::load_scenario("calm", {}).value()};
};

TEST_CASE("promises: a lease that ends early does not break mutual exclusion under fencing") {
    Gate gate;
    gate.run({Lock3, Belief1, Lin1}, {Effect::RunsWithLateWrite}).run({});
    const Answer verdict = gate.verdict();
    INFO(verdict.out);
    const std::string harm =
        "a lease ended early, two holders overlapped; the store came to no harm";
    CHECK(says(verdict, "failed     1 run: " + harm));
    CHECK(says(verdict, "broken     no lost grant                    in 1 run"));
    CHECK(says(verdict,
               "held       mutual exclusion under fencing   in 2 runs; fencing had to act in 1"));

    const json counts = gate.counts();
    CHECK(counts.at("failed") == json{{{"runs", 1}, {"harm", harm}}});
    const json& fenced = counts.at("promises").at("mutual_exclusion_under_fencing");
    CHECK(fenced.at("result") == "held");
    CHECK(fenced.at("broken") == 0);
    CHECK(counts.at("promises").at("no_lost_grant").at("result") == "broken");

    const Answer junit{0, gate::gate_junit(gate.report)};
    INFO(junit.out);
    CHECK(
        says(junit, "name=\"mutual exclusion under fencing\">\n      <system-out>held: in 2 runs"));
    CHECK(says(junit, "name=\"no lost grant\">\n      <failure"));
    gate.report.failures[0].standing = gate::Standing::Known;
    CHECK_FALSE(says({0, gate::gate_junit(gate.report)}, "<failure"));
}

TEST_CASE("promises: each of its own properties breaks a promise, and no other does") {
    for (const auto id :
         {properties::PromiseId::ExclusionUnderFencing, properties::PromiseId::NoLostGrant})
        for (const PropertyId violated : properties::all_properties()) {
            CAPTURE(code_of(violated));
            const bool is_own = std::ranges::contains(named_promise(id).parts, violated);
            const bool is_broken =
                promise_counts(Gate().run({violated}).report.all.tallies, id).result() ==
                harness::PromiseResult::Broken;
            CHECK(is_broken == is_own);
        }
}

TEST_CASE("promises: the verdict accounts for each failed run") {
    Gate gate;
    gate.run({Raft4, Grant1, Lock1}).run({Raft4}).run({Raft4}).run({Lock3, Fence1}).run({});
    const Answer verdict = gate.verdict();
    INFO(verdict.out);
    CHECK(says(verdict, "FAILED  4 of 5 runs"));
    CHECK(says(verdict, "2 runs: the servers' logs or states broke Raft's rules (RAFT-4)\n"));
    CHECK(says(verdict, "1 run: a grant was lost, a held lock was granted again; the store came"));
    CHECK(says(verdict, "1 run: a lease ended early, the store let an old request through\n"));
    CHECK_FALSE(says(verdict, "  held "));
    CHECK(says(gate.run({Live1}).run({Cost1}).run({Time1}).verdict(),
               "2 runs: 2 other kinds of failure"));
}

TEST_CASE("promises: only the gate of the catalogue demands that both are put to the test") {
    const auto doubts = [](bool whole_catalogue, std::initializer_list<Effect> risks) {
        Gate gate;
        gate.run({}, risks).report.all.whole_catalogue = whole_catalogue;
        gate::add_minimums_of_promises(gate.report);
        return joined(gate::verdict_of(gate.report).texts(harness::Status::Inconclusive));
    };
    CHECK(doubts(false, {}).empty());
    CHECK(doubts(true, {Effect::RunsWithLateWrite, Effect::RunsWithGrantAtRisk}).empty());
    CHECK(doubts(true, {Effect::RunsWithGrantAtRisk}) ==
          "all scenarios: fencing had to act in 0 of 1 runs; expected at least 1");
    CHECK(doubts(true, {Effect::RunsWithLateWrite}) ==
          "all scenarios: a grant outlived its leader in 0 of 1 runs; expected at least 1");
}

TEST_CASE("promises: two holders of a lock without fencing break mutual exclusion") {
    const Answer gate =
        Folder().lockstep_says("gate --corpus 2 --seeds 0 --twice 0 " + file("postgres-restart"));
    INFO(gate.out);
    CHECK(says(gate, "broken     mutual exclusion                 in 2 runs"));
    CHECK_FALSE(says(gate, "  held  "));
    CHECK_FALSE(says(gate, "its lease is"));
}

TEST_CASE("promises: fencing has not held for a lock that repeats its tokens") {
    const Answer gate =
        Folder().lockstep_says("gate --corpus 4 --seeds 0 --twice 0 --no-shrink --json - " +
                               file("repeated-tokens") + " 2>/dev/null");
    const json counts = json::parse(gate.out).at("counts");
    CHECK(gate.code == 1);
    CHECK(counts.at("promises").at("mutual_exclusion_under_fencing").at("result") != "held");
    CHECK(counts.at("runs_with_late_write") > 0);
}

TEST_CASE("promises: JUnit begins with them, and `explain` knows its other cases") {
    const Folder folder;
    for (const char* command : {"gate --corpus 2 --seeds 0", "explore --seeds 2 --no-out"}) {
        const Answer junit =
            folder.lockstep_says(std::string(command) + " four-faults --junit - 2>/dev/null");
        INFO(junit.out);
        CHECK(junit.out.find("<testcase") ==
              junit.out.find(R"(<testcase classname="promises" name="mutual exclusion under)"));
        CHECK(says(junit, "2 had a grant that outlived its leader"));
        CHECK(says(junit, R"(<testcase classname="four-faults" name="LIN")"));
        CHECK_FALSE(says(junit, R"(tests="0")"));
    }
    CHECK(says(folder.lockstep_says("explain LIN"), "- LIN-1 Linearizable"));
    CHECK(says(folder.lockstep_says("explain RAFT"), "- RAFT-9 "));
}

TEST_CASE("promises: time that the adversary skips is no simulated time") {
    const Answer gate = Folder().lockstep_says(
        "gate adversary-server --corpus 2 --seeds 0 --twice 0 --json - 2>/dev/null");
    CHECK(json::parse(gate.out).at("counts").at("simulated_ns") == 0);
}

TEST_CASE("promises: a partition is one fault with one line, which names both sides") {
    const Folder folder;
    CHECK(says(folder.lockstep_says("gate --corpus 2 --seeds 0 --twice 0 " + file("split")),
               "injected   2 partitions;"));
    const Answer run = folder.lockstep_says("run " + file("split"));
    INFO(run.out);
    CHECK(every_match(run.out, "FAULT").size() == 1);
    CHECK_FALSE(first_match(run.out, R"(FAULT +cut between \{n., n., worker-.\} and )"
                                     R"(\{n., n., n., worker-., worker-., store\} for 30 s)")
                    .empty());
}

TEST_CASE("promises: a partition stays one fault when it shrinks") {
    const Folder folder;
    folder.write("s.toml",
                 "cluster.clients = 3\n"
                 "fault = [{ kind = 'cut', aim = ['n1', 'worker-a'], at = '9s', for = '20s' }]");
    const auto scenario = harness::load_scenario(folder.path() + "/s.toml", {}).value();
    const auto pinned = scenario::pinned(scenario, harness::resolve(scenario, 2));
    REQUIRE(pinned.faults.size() == 2);
    const std::vector<repro::Candidate> candidates = repro::simpler(pinned);
    CHECK(std::ranges::any_of(candidates, [](const repro::Candidate& one) {
        return one.scenario.faults.size() == 2 && one.scenario.faults[1].duration == seconds(10);
    }));
    for (const repro::Candidate& one : candidates) {
        INFO(one.what);
        CHECK(sim::count_whole_faults(one.scenario.faults) <= 1);
    }
}

TEST_CASE("promises: a failure needs its faults only after a trial has shown that") {
    const Folder folder;
    const std::string gate =
        "gate --corpus 4 --seeds 0 --twice 0 --set resource.fencing=none " + file("random");
    const Answer unshrunk = folder.lockstep_says(gate + " --no-shrink --out whole");
    INFO(unshrunk.out);
    CHECK(says(unshrunk, "It came after "));
    CHECK_FALSE(says(unshrunk, "It needs"));
    CHECK_FALSE(says(folder.lockstep_says("replay $(ls whole/*.toml | head -1)"), "It needs"));
    CHECK(says(folder.lockstep_says(gate + " --out small"), "It needs"));
    CHECK(says(folder.lockstep_says("replay $(ls small/*.toml | head -1)"), "It needs"));
}

TEST_CASE("promises: only a regression whose run has changed is searched, and progress names it") {
    const Folder folder;
    folder.lockstep_says("shrink fencing-none --seed 1 --out r.toml");
    folder.lockstep_says("accept r.toml --to regressions --name kept");
    std::string text = folder.read("regressions/kept.toml");
    const std::string gate = "gate calm --corpus 1 --seeds 0 --regressions regressions";
    CHECK_FALSE(says(folder.lockstep_says(gate), "kept.toml"));
    text.replace(text.find("\ndigest = \"") + 11, 16, "0123456789abcdef");
    text.replace(text.find("\nbuild = \"") + 10, 16, "0123456789abcdef");
    folder.write("regressions/kept.toml", text);
    CHECK(
        says(folder.lockstep_says(gate), "regression regressions/kept.toml now runs differently"));
}

TEST_CASE("promises: a gate that runs out of time says once which budget would do") {
    Gate gate;
    gate::GateReport& report = gate.run({}).report;
    report.corpus_seeds = 2;
    report.budget = report.elapsed = std::chrono::seconds(15);
    // Two parallel processes have each run for the whole budget of 15 s, which makes 30 s. In that
    // time, each search has finished only 200 of its 1,000 runs.
    report.service_times = {{"raft", std::chrono::seconds(30)}};
    for (const char* name : {"the swarms", "adversary-raft", "adversary-node"})
        report.searches.push_back({name, 200, 1'000, std::chrono::seconds(10)});
    const std::vector<std::string> reasons =
        gate::verdict_of(report).texts(harness::Status::Undecided);
    REQUIRE(reasons.size() == 1);
    CHECK(says({0, reasons[0]}, "600 of 3,000 runs"));
    CHECK_FALSE(first_match(reasons[0], "--budget [2-4]m should be enough").empty());
}

}  // namespace
}  // namespace lockstep::test::promise_results
