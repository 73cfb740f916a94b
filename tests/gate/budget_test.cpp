// Where the gate spends its time, and which failures of the baseline are the same.
#include "harness/catalogue.hpp"
#include "harness/explore/isolated.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/effort.hpp"
#include "tools/gate/baseline.hpp"
#include "tools/gate/gate_runs.hpp"
#include "tools/gate/seed_order.hpp"

#include <csignal>

namespace lockstep::test::gate_budget {
namespace {

using Said = gate::BaselineAnswer::Verdict;

TEST_CASE("gate: only the same crash or kind of violation is pre-existing") {
    const auto crashed = [](const std::string& detail) {
        return gate::read_baseline(
                   R"({"properties":[],"end":"crashed","end_detail":)" + detail + "}",
                   {std::nullopt, "crashed-log-cpp-ready"})
            .verdict;
    };
    CHECK(crashed(R"("core/log.cpp:12: assertion failed: ready: n=1")") == Said::FailsToo);
    for (const char* other :
         {R"("core/log.cpp:12: assertion failed: done: n=1")", R"("bad_alloc")", "7"})
        CHECK(crashed(other) == Said::FailsOtherwise);
    const char* late =
        R"({"properties":[{"property":"TIME-2","verdict":"violated","kind":"ended-late"}]})";
    CHECK(gate::read_baseline(late, {properties::PropertyId::Time2, "ended-late"}).verdict ==
          Said::FailsToo);
    CHECK(gate::read_baseline(late, {properties::PropertyId::Time2, "ended-early"}).verdict ==
          Said::FailsOtherwise);
    CHECK(says(program::lockstep_says("run fencing-none --json -"), R"("kind": "lost-update")"));

    const program::Folder folder;
    gate::BaselineQuestion question;
    question.program = folder.write("baseline", "#!/bin/sh\nkill -KILL $$\n");
    question.name = "calm";
    std::filesystem::permissions(question.program, std::filesystem::perms::owner_all);
    for (const int signal : {SIGKILL, SIGSEGV}) {
        question.why =
            repro::fingerprints(harness::fatal_outcome(harness::signal_text(signal))).front();
        CHECK(gate::ask_baseline(question).verdict ==
              (signal == SIGKILL ? Said::FailsToo : Said::FailsOtherwise));
    }
}

TEST_CASE("gate: without time for causes, failures block, or are undecided if they may be known") {
    gate::GatePlan plan;
    plan.scenarios = {harness::load_scenario("fencing-none", {}).value()};
    plan.scenarios.front().expect.clear();
    plan.repeats = {{"fencing-none", {}}};
    plan.seeds = plan.min_seeds = plan.twice_ppm = 0;
    auto ran = gate::run_corpus_and_fresh(plan, std::chrono::steady_clock::now(), {});
    ran.elapsed = plan.budget;
    const auto code_with = [&](const std::string& kind, std::optional<repro::Cause> cause) {
        const std::vector<gate::KnownFailure> known{
            {{properties::PropertyId::Fence2, kind, cause}, "", "", 1}};
        gate::GateReport report = ran;
        gate::find_reasons(plan, known, report);
        gate::set_standings(report, known, 1);
        return exit_code(gate::verdict_of(report));
    };
    const repro::Cause delay{repro::Cause::Trouble::Delay};
    CHECK(code_with("copy-refused", delay) == harness::ExitCode::Violated);
    CHECK(code_with("lost-update", {}) == harness::ExitCode::AsExpected);
    CHECK(code_with("lost-update", delay) == harness::ExitCode::Undecided);
    ran.elapsed = {};
    CHECK(code_with("lost-update", delay) == harness::ExitCode::AsExpected);
}

TEST_CASE("gate: swarms of the service under test get more seeds, unless --seeds says how many") {
    const program::Folder folder;
    const auto more = folder.lockstep_says(
        "gate calm redis-trouble storm lockstepd-storm --corpus 0 --seeds 1 --swarm-seeds 2 "
        "--twice 0 --json g.json -v");
    INFO(more.out);
    CHECK(says(more, "swarm seeds   3 of 3 runs"));
    CHECK(says(more, "runs (7 new seeds, "));
    CHECK(
        says(program::Answer{0, folder.read("g.json")}, "\"storm\",\n      \"lockstepd-storm\"\n"));
    const auto has_default = [&](const std::string& options) {
        return says(folder.lockstep_says("gate storm --budget 1ms --json - " + options),
                    "\"seeds\": 5000");
    };
    CHECK(has_default(""));
    CHECK_FALSE(has_default("--seeds 50"));
    folder.write("lockstep.toml", "seeds = 50\n");
    CHECK_FALSE(has_default(""));
}

TEST_CASE("gate: a stage runs each seed once, in ascending order") {
    for (std::uint64_t seeds = 0; seeds < 12; ++seeds) {
        const gate::SeedOrder order{{0, 2}, 100, seeds, {1}, {3}};
        std::vector<std::uint64_t> runs(4);
        for (std::uint64_t place = 0; place < order.size(); ++place)
            CHECK(order[place].seed == 100 + runs.at(order[place].subject)++);
        CHECK(runs == std::vector<std::uint64_t>{seeds, (seeds + 1) / 2, seeds, (seeds + 3) / 4});
    }
}

TEST_CASE("gate: beside other swarms, those of lockstepd get half of the seeds") {
    const program::Folder folder;
    const std::string gate =
        std::string("gate -v --corpus 0 --twice 0 --seeds 1 --swarm-seeds 6 lockstepd-storm") +
        few_or_all(" --set run.faults_for=10s", "");
    CHECK(says(folder.lockstep_says(gate), "swarm seeds   6 of 6 runs"));
    CHECK(
        says(folder.lockstep_says(gate + " calm storm wide-storm"), "swarm seeds   15 of 15 runs"));
}

TEST_CASE("gate: a failure ends the swarm seeds only if it is sure to block") {
    const program::Folder folder;
    auto broken = harness::load_scenario("fencing-none", {}).value();
    broken.expect.clear();
    broken.swarm = scenario::Swarm{{sim::FaultKind::ClockStep}};
    folder.write("broken.toml", to_toml(broken));
    folder.write("other.toml",
                 "[\"FENCE-2/copy-refused\"]\nlink = \"x\"\nowner = \"y\"\nexpires = 2999-01-01\n");
    for (const std::string options : {"", "--known other.toml", "--pr --baseline /bin/false"}) {
        const auto said = folder.lockstep_says(
            "gate broken.toml --corpus 0 --seeds 1 --min-seeds 0 --swarm-seeds 3 --twice 0 "
            "--no-shrink " +
            options);
        INFO(said.out);
        CHECK(says(said, "gate: FAILED"));
        CHECK(says(said, " of 4 runs failed") != options.empty());
        CHECK(says(said, "because a failure blocks the change") == options.empty());
    }
}

}  // namespace
}  // namespace lockstep::test::gate_budget
