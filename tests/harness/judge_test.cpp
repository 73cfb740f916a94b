#include "harness/judge.hpp"

#include "harness/catalogue.hpp"
#include "harness/verdict/tally.hpp"
#include "harness/verdict/verdict_of_runs.hpp"
#include "tests/cli/program.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/settled.hpp"

namespace lockstep::test {

using harness::Demands;
using harness::End;
using harness::ExitCode;
using harness::Tally;

namespace {

ExitCode exit_code_of(const std::vector<Tally>& tallies, bool interrupted) {
    harness::Batch batch;
    batch.tallies = tallies;
    batch.exploration.interrupted = interrupted;
    return exit_code(harness::verdict_of(settled(batch)));
}

}  // namespace

TEST_CASE("judge: held, idle and excused are as expected") {
    Outcome outcome = held_outcome(1);
    set_verdict(report_of(outcome, PropertyId::Live1), Verdict::NotExercised);
    set_verdict(report_of(outcome, PropertyId::Belief1), Verdict::Excused);
    CHECK(harness::judge({}, outcome).as_expected());
}

TEST_CASE("judge: a violation is unexpected unless the scenario is there to show it") {
    Outcome outcome = held_outcome(1);
    violate(outcome, PropertyId::Fence2, {}, "an update is lost");
    const auto unexpected = harness::judge({}, outcome);
    CHECK_FALSE(unexpected.as_expected());
    CHECK(unexpected.unexpected == std::vector{PropertyId::Fence2});

    Demands demands;
    demands.violated = {PropertyId::Fence2};
    const auto intended = harness::judge(demands, outcome);
    CHECK(intended.as_expected());
    CHECK(intended.as_intended == std::vector{PropertyId::Fence2});

    violate(outcome, PropertyId::Lock1, {}, "two holders");
    CHECK(harness::judge(demands, outcome).unexpected == std::vector{PropertyId::Lock1});
}

TEST_CASE("judge: a run that is stuck or crashes is a failure, whatever its properties say") {
    for (const End end : {End::Stuck, End::Crashed}) {
        Outcome outcome = held_outcome(1);
        outcome.end = end;
        CHECK_FALSE(harness::judge({}, outcome).as_expected());
    }
}

TEST_CASE("judge: an unknown property or mark is named, also where its condition is not met") {
    scenario::Scenario scenario;
    scenario.name = "typo";
    scenario.expect.push_back({"FENCE-9", "resource.fencing", "none"});
    const auto no_property = harness::demands_of(scenario, 1);
    REQUIRE_FALSE(no_property.has_value());
    CHECK(no_property.error().message.contains("FENCE-9"));
    CHECK(no_property.error().message.contains("FENCE-2"));

    scenario.expect.clear();
    scenario.required_marks = {"write-acepted"};
    const auto no_mark = harness::demands_of(scenario, 1);
    REQUIRE_FALSE(no_mark.has_value());
    CHECK(no_mark.error().message.contains("write-acepted"));
}

TEST_CASE("judge: an expectation holds only under its condition") {
    scenario::Scenario scenario;
    scenario.expect.push_back({"FENCE-2", "resource.fencing", "none"});
    CHECK_FALSE(harness::demands_of(scenario, 1).value().expects(PropertyId::Fence2));
    scenario.resource.fencing = scenario::Fencing::None;
    CHECK(harness::demands_of(scenario, 1).value().expects(PropertyId::Fence2));
}

TEST_CASE("judge: what --set makes impossible is not required, and the demands say why") {
    const auto demands = [](const std::string& name, const std::vector<std::string>& sets) {
        return harness::demands_of(harness::load_scenario(name, sets).value(), 1).value();
    };
    const Demands fenced = demands("pause-past-lease", {});
    CHECK(fenced.not_required.empty());
    const Demands open = demands("pause-past-lease", {"resource.fencing=none"});
    CHECK(open.required_marks.size() == fenced.required_marks.size() - 1);
    REQUIRE(open.not_required.size() == 1);
    CHECK(
        open.not_required[0] ==
        "mark 'stale-write-refused' is not required, because --set removed what it needs: a store "
        "that checks the tokens of writes");

    const Demands unhealed = demands("zone-loss", {"run.budget=unlimited"});
    REQUIRE(unhealed.not_required.size() == 1);
    CHECK(unhealed.not_required[0].starts_with("a share of runs that exercise LIVE-1"));
    CHECK(unhealed.minimum_share.size() == 1);
}

TEST_CASE("judge: a property that cannot apply is never required") {
    const auto requires_share = [](const std::string& name, const std::vector<std::string>& sets,
                                   const std::string& code) {
        const auto shares = harness::load_scenario(name, sets).value().minimum_share;
        return std::ranges::any_of(shares, [&](const auto& share) { return share.first == code; });
    };
    CHECK(requires_share("chaos", {}, "COST-4"));
    CHECK_FALSE(requires_share("chaos", {"cluster.shards=4"}, "COST-4"));
    CHECK(requires_share("chaos", {"cluster.shards=4"}, "TIME-2"));  // its setting is drawn
    CHECK_FALSE(requires_share("chaos", {"lease.lock_delay=off"}, "TIME-2"));
    CHECK_FALSE(requires_share("chaos", {"cluster.servers=1"}, "AVAIL-4"));
    CHECK_FALSE(requires_share("wide-chaos", {"run.audits=false"}, "AUDIT-1"));

    const program::Folder folder;
    const std::string shares = "[properties]\nCOST-4 = '9%'\nRAFT-2 = '9%'\nLIVE-5 = '9%'\n";
    const auto shards = folder.write("shards.toml", "[cluster]\nshards = 4\n" + shares);
    CHECK_FALSE(requires_share(shards, {}, "COST-4"));
    CHECK(requires_share(shards, {}, "LIVE-5"));  // its author forgot workload.served_within
    CHECK_FALSE(
        requires_share(folder.write("etcd.toml", "service = 'etcd'\n" + shares), {}, "RAFT-2"));
}

TEST_CASE("judge: what a scenario's own file makes impossible stays required") {
    const program::Folder folder;
    const auto path = folder.write("own.toml", "[marks]\nrequired = [\"hold-ended\"]\n");
    const auto loaded = harness::load_scenario(path, {"lease.ttl=5s"}).value();
    CHECK(loaded.required_marks == std::vector<std::string>{"hold-ended"});
    CHECK(loaded.not_required.empty());
}

TEST_CASE("judge: a batch in which a required mark was never reached is in doubt") {
    Demands demands;
    demands.required_marks = {"stale-write-refused"};
    Tally tally("s", demands);
    CHECK(doubts_about(tally).empty());  // nothing ran, nothing is claimed
    tally.add(held_outcome(1));
    CHECK(doubts_about(tally).size() == 1);
    CHECK(exit_code_of({tally}, false) == ExitCode::Inconclusive);

    Outcome reached = held_outcome(2);
    reached.marks = {{"stale-write-refused", 3}};
    tally.add(reached);
    CHECK(doubts_about(tally).empty());
    CHECK(tally.marks_reached() == 1);
    CHECK(exit_code_of({tally}, false) == ExitCode::AsExpected);
}

TEST_CASE("judge: an expected violation that never comes is in doubt") {
    Demands demands;
    demands.violated = {PropertyId::Fence2};
    Tally tally("s", demands);
    tally.add(held_outcome(1));
    REQUIRE(doubts_about(tally).size() == 1);
    CHECK(doubts_about(tally)[0].contains("FENCE-2"));
    Outcome outcome = held_outcome(2);
    violate(outcome, PropertyId::Fence2, {}, "");
    tally.add(outcome);
    CHECK(doubts_about(tally).empty());
    CHECK(tally.intended_runs() == 1);
}

TEST_CASE("judge: a swarm without a list of kinds is in doubt until any fault has fired") {
    scenario::Scenario scenario;
    scenario.swarm.emplace();
    Tally tally("s", demands_of(scenario, harness::Origin::Lockstep));
    Outcome outcome = held_outcome(1);
    outcome.faults = {{"pause", 19, 0, 19}};
    tally.add(outcome);
    REQUIRE(doubts_about(tally).size() == 1);
    CHECK(doubts_about(tally)[0].contains("no random fault fired"));
    outcome.faults = {{"pause", 1, 0, 1}, {"cut", 100, 1, 99}};
    tally.add(outcome);
    CHECK(doubts_about(tally).empty());
}

TEST_CASE("judge: a property that is judged in too few runs is in doubt") {
    Demands demands;
    demands.minimum_share = {{PropertyId::Live2, Ppm{500'000}}};
    Tally tally("s", demands);
    Outcome idle = held_outcome(1);
    set_verdict(report_of(idle, PropertyId::Live2), Verdict::NotExercised);
    for (int i = 0; i < 50; ++i) tally.add(idle);
    for (int i = 0; i < 49; ++i) tally.add(held_outcome(2));
    CHECK(doubts_about(tally).empty());  // too few runs to say
    tally.add(held_outcome(3));
    CHECK(doubts_about(tally).empty());  // half of them is enough
    Outcome excusable = held_outcome(4);
    report_of(excusable, PropertyId::Live2).excusable = true;
    tally.add(excusable);
    CHECK(doubts_about(tally).size() == 1);  // one that could have been excused does not count
}

TEST_CASE("judge: a violation outweighs what else may be said of a batch") {
    Demands demands;
    demands.required_marks = {"lease-expired"};
    Tally tally("s", demands);
    Outcome outcome = held_outcome(1);
    violate(outcome, PropertyId::Lock1, {}, "");
    tally.add(outcome);
    CHECK(exit_code_of({tally}, true) == ExitCode::Violated);
    Tally fine("t", {});
    fine.add(held_outcome(1));
    CHECK(exit_code_of({fine}, true) == ExitCode::Undecided);
    CHECK(exit_code_of({fine, tally}, false) == ExitCode::Violated);
}

}  // namespace lockstep::test
