// What a gate tells its user, and whether the user can act on it.
#include "core/base/joined.hpp"
#include "harness/catalogue.hpp"
#include "harness/explore/stop_signals.hpp"
#include "harness/result/effects.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "tests/cli/program.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/patterns.hpp"
#include "tests/support/settled.hpp"
#include "tools/gate/failure_files.hpp"
#include "tools/gate/gate_verdict.hpp"

#include <nlohmann/json.hpp>

#include <csignal>
#include <filesystem>
#include <string>
#include <vector>

namespace lockstep::test::gate_verdict {
namespace {

using program::Answer;
using program::Folder;
using program::says;

/// Two workers wanted the lock, and all properties held.
Outcome with_rivals() {
    Outcome outcome = held_outcome(1);
    outcome.figures.runs = 1;
    return outcome;
}

class CountedRuns {
public:
    /// Counts a run of a new scenario, whose name says nothing about it.
    CountedRuns& add(Outcome outcome, const std::string& like = "calm",
                     const std::string& worker = "") {
        scenarios_.push_back(harness::load_scenario(like, {}).value());
        const harness::Demands demands = harness::demands_of(scenarios_.back(), 1).value();
        scenarios_.back().name = "adversary-redis";
        scenarios_.back().workload.worker = worker;
        if (scenarios_.back().resource.fencing != scenario::Fencing::Fenced)
            outcome.effects.add(harness::Effect::RunsWithoutFencing);
        report_.all.tallies.emplace_back(like, demands).add(outcome);
        gate::count_run(report_.run_counts, scenarios_, scenarios_.size() - 1, demands, outcome);
        return *this;
    }
    Answer verdict() const { return {0, joined(gate::verdict_sentences(report_), "\n")}; }

private:
    std::vector<scenario::Scenario> scenarios_;
    gate::GateReport report_{{}, nothing_settled()};
};

TEST_CASE("verdict: a promise counts only the runs that could have broken it") {
    Outcome lying_disk = with_rivals();
    violate(lying_disk, PropertyId::Grant1, {}, "lost");
    Report& grants = report_of(lying_disk, PropertyId::Grant1);
    set_verdict(grants, Verdict::Excused);
    grants.needs = {{sim::Assumption::DiskHonest, sim::ProcessKind::Server}};
    report_of(lying_disk, PropertyId::Lock2).excusable = true;
    lying_disk.effects.add(harness::Effect::RunsWithDamagedDisk);
    Outcome lost_update = with_rivals();
    violate(lost_update, PropertyId::Fence2, {}, "lost");

    CountedRuns runs;
    runs.add(lying_disk, "redis-calm").add(with_rivals()).add(with_rivals());
    runs.add(held_outcome(1)).add(with_rivals(), "lock-delay");
    const Answer told = runs.add(lying_disk).add(lost_update, "fencing-none").verdict();
    INFO(told.out);
    CHECK(told.out.starts_with("PASSED  7 runs"));
    CHECK(says(told, "held       mutual exclusion under fencing   in 2 runs"));
    CHECK(says(told, "held       no lost grant                    in 5 runs"));
    CHECK(says(told, "In 1 run, a disk lost or changed"));
    CHECK(says(told, "excused    lost grant in 1 run"));
    CHECK(says(told, "on purpose in fencing-none"));
    CHECK(says(told, "a model of redis, in 1 run. That says nothing about"));

    const Answer known = runs.add(lost_update).verdict();
    INFO(known.out);
    CHECK(says(known, "broken     no lost update                   in 2 runs"));
    CHECK(says(known, "known or pre-existing"));
    CHECK(says(known, "held       mutual exclusion under fencing   in 3 runs"));
}

TEST_CASE("verdict: a user's worker comes first, and no run is credited to other code") {
    const std::string told =
        CountedRuns().add(with_rivals()).add(held_outcome(1), "calm", "orders").verdict().out;
    INFO(told);
    std::size_t at = 0;
    for (const char* next : {"your worker orders, in 1 run",
                             "not exercised mutual exclusion under fencing   no two workers",
                             "Lockstep's own lock service, in 1 run",
                             "held       mutual exclusion under fencing   in 1 run"}) {
        at = told.find(next, at);
        CHECK(at != std::string::npos);
    }
}

TEST_CASE("verdict: a green gate begins with it in each format, and its counts add up") {
    const Folder folder;
    const Answer gate = folder.lockstep_says(
        "gate pause-past-lease fencing-none disks-that-lie redis-calm adversary-raft --corpus 2 "
        "--seeds 0 --jobs 1 --json g.json --summary g.md 2>/dev/null");
    INFO(gate.out);
    const std::string first = gate.out.substr(0, gate.out.find('\n'));
    CHECK(first.starts_with("PASSED  10 runs (0 new seeds, 10 fixed) of Lockstep's own lock"));
    CHECK(says(gate, "mutual exclusion under fencing   in 2 runs"));
    CHECK(says({0, folder.read("g.md")}, first));
    const auto summary = nlohmann::json::parse(folder.read("g.json"))["summary"];
    CHECK(summary["verdict"][0] == first);
    REQUIRE(summary["subjects"].size() == 2);
    const auto& core = summary["subjects"][0];
    CHECK(core["tested_both_promises"] == 2);
    CHECK(core["within_assumptions"] == 4);
    CHECK(core["beyond_assumptions"] == 4);
    CHECK(summary["subjects"][1]["runs"] == 2);
    CHECK(summary["runs"] == 10);
}

/// Runs the commands in the folder, without the variables by which CI names a commit.
Answer in_folder(const Folder& folder, const std::string& commands) {
    return program::shell("cd " + folder.path() + " && unset GITHUB_SHA CI_COMMIT_SHA GIT_DIR && " +
                          commands);
}

TEST_CASE("verdict: each commit has its own seeds, however it is checked out") {
    if (program::shell("command -v git").code != 0) {
        skipped("needs git");
        return;
    }
    const Folder folder;
    // Without PATH, the gate cannot ask git.
    const std::string gate = std::string("PATH= ") + places::program +
                             " gate calm --set run.faults_for=1s --corpus 0 --seeds 1 --twice 0";
    CHECK(says(in_folder(folder, gate), "the same as in every gate"));
    const std::string commit =
        "git -c user.name=n -c user.email=e -c commit.gpgsign=false commit -q --allow-empty -m m";
    const std::string then_gate = " && git rev-parse HEAD && " + gate;
    for (const std::string& steps :
         {"git init -q r && cd r && " + commit, "mkdir -p r/a/b && cd r/a/b && " + commit,
          "cd r && " + commit + " && git pack-refs --all",
          "cd r && git worktree add -q -b other ../w && cd ../w && " + commit,
          "cd w && git checkout -q --detach && " + commit}) {
        const Answer answer = in_folder(folder, steps + then_gate);
        INFO(steps << "\n" << answer.out);
        CHECK(says(answer, "add --base " + answer.out.substr(0, answer.out.find('\n') + 1)));
    }
    CHECK(says(in_folder(folder, "cd r && GITHUB_SHA=abc " + gate), "add --base abc\n"));
}

TEST_CASE("verdict: the first command of a failure works in another copy of the files") {
    const Folder runner;
    const Folder laptop;
    for (const Folder* folder : {&runner, &laptop})
        folder->write("s.toml", "run.faults_for = '5s'");
    const std::string options = " --set run.slack=1ms --corpus 1 --seeds 0 --no-shrink";
    const Answer gate = runner.lockstep_says("gate " + runner.path() + "/s.toml" + options);
    INFO(gate.out);
    const std::string again = "run s.toml --seed 1 --set run.slack=1ms";
    const std::size_t line = gate.out.find("\nreproduce  lockstep " + again + "\n");
    REQUIRE(line != std::string::npos);
    CHECK(line < gate.out.find(".lockstep/gate"));
    CHECK(laptop.lockstep_says(again).code == 1);
    CHECK_FALSE(says(gate, "needs a copy"));
    CHECK(
        says(laptop.lockstep_says("gate " + runner.path() + "/s.toml" + options), "needs a copy"));
}

TEST_CASE("verdict: a failure says if its command names a program that only this machine has") {
    const Folder folder;
    const std::string gate =
        " gate calm --set run.slack=1ms --set run.faults_for=2s --corpus 1 --seeds 0 --no-shrink";
    const std::string program = places::program;
    CHECK(says(in_folder(folder, "PATH=/usr/bin:/bin " + program + gate),
               "on another machine, replace " + program));
    CHECK_FALSE(says(folder.lockstep_says(gate), "on another machine"));
}

TEST_CASE("verdict: a regression that a signal has kept from running has not failed") {
    const auto files =
        gate::load_regressions(std::string(places::source_dir) + "/scenarios/regressions");
    REQUIRE(files);
    const harness::StopSignals signals;
    REQUIRE(std::raise(SIGINT) == 0);
    gate::GateReport report{{}, nothing_settled()};
    report.interrupted = true;
    report.regressions = gate::replay_regressions(files.value());
    CHECK(exit_code(gate::verdict_of(report)) == harness::ExitCode::Undecided);
    CHECK(says({0, gate::gate_result_text(report, {.paint = {}, .verbose = true})},
               "none was replayed"));
    for (const std::string& text :
         {gate::gate_result_text(report, {.paint = {}, .verbose = true}),
          gate::gate_markdown(report), gate::gate_annotations(report), gate::gate_junit(report)})
        for (const char* wrong : {"FAIL", "no longer", "delete", "--budget"}) {
            INFO(text);
            CHECK_FALSE(says({0, text}, wrong));
        }
}

TEST_CASE("verdict: a repro that its own settings make fail becomes no regression") {
    const std::string cut = std::string(places::source_dir) + "/examples/cut-off-holder.toml";
    for (const auto& [failing, setting] : first_or_all<std::pair<std::string, std::string>>(
             2,
             {{cut + " --set resource.fencing=none", "resource.fencing"},
              {"calm --set workload.mistake=reuses-state", "workload.mistake"},
              {"calm --set workload.served_within=1ms", "workload.served_within"},
              {"calm --set run.slack=1ms", "run.slack"},
              {std::string(places::source_dir) + "/tests/repro/files/redis-power-loss-0.2.0.toml",
               "the model redis-failover"}})) {
        const Folder folder;
        const Answer shrunk = folder.lockstep_says("shrink --for 200ms --out r.toml " + failing);
        const Answer accepted = folder.lockstep_says("accept r.toml");
        INFO(shrunk.out << accepted.out);
        CHECK(says(shrunk, "the repro is"));
        CHECK_FALSE(says(shrunk, "lockstep accept"));
        CHECK(accepted.code == 2);
        CHECK(says(accepted, setting));
        CHECK_FALSE(std::filesystem::exists(folder.path() + "/scenarios"));
    }
}

TEST_CASE("verdict: script/mutants ends a gate after --at-most, and says so", "[long]") {
    const Folder folder;
    // No gate can find this change, so only the limit ends it.
    const std::string harmless =
        program::shell("sed 's/^found by: nothing/found by: LOCK-1/' " +
                       std::string(places::source_dir) +
                       "/tests/mutants/harmless-renewals-redirected-first.txt")
            .out;
    const Answer answer = program::shell(
        std::string(places::source_dir) + "/script/mutants --build " + places::build_dir +
        " --gate --at-most 2 --starts 1 " + folder.write("never-found.txt", harmless));
    INFO(answer.out);
    CHECK(answer.code == 1);
    const PatternMatch row = first_match(answer.out, "0/1 +([0-9.]+) .*UNDECIDED");
    REQUIRE_FALSE(row.empty());
    // These are processor seconds, of which a whole gate takes hundreds on any machine.
    CHECK(std::stod(row[1]) >= 2);
    CHECK(std::stod(row[1]) < 30);
}

}  // namespace
}  // namespace lockstep::test::gate_verdict
