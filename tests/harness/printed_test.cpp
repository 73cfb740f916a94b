#include "harness/report/batch.hpp"
#include "harness/verdict/run_text.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/settled.hpp"

namespace lockstep::test {

TEST_CASE("printed: the table of an exploration") {
    const std::string text = harness::batch_text(settled(mixed_batch()), {});
    CHECK(text == golden("batch.txt", text));
    const std::string full = harness::batch_text(settled(mixed_batch()), {{}, 0, true});
    CHECK(full == golden("batch_verbose.txt", full));
}

TEST_CASE("printed: the command that repeats a run can be given to a shell") {
    CHECK(harness::repeat_command({"chaos", {}}, 4711) == "lockstep run chaos --seed 4711");
    CHECK(harness::repeat_command({"./it's mine.toml", {"lease.ttl=5s", "a=[1, 2]"}}, 1) ==
          "lockstep run './it'\\''s mine.toml' --seed 1 --set lease.ttl=5s --set 'a=[1, 2]'");
}

TEST_CASE("printed: a command with bytes that a terminal would obey is written out") {
    CHECK(harness::repeat_command({"chaos", {}, true}, 1) ==
          "lockstep run chaos --seed 1 --no-config");
    CHECK(harness::repeat_command({"./it's \x1b[31m\\.toml", {}}, 1) ==
          "lockstep run $'./it\\'s \\x1b[31m\\\\.toml' --seed 1");
}

TEST_CASE("printed: the verdict of one run") {
    Outcome outcome = held_outcome(1);
    outcome.marks = {{"lease-expired", 1}, {"two-leaders", 0}};
    outcome.faults = {{"pause", 2, 1, 1}};
    violate(outcome, PropertyId::Fence2, sim::SimTime{20'903'000'000},
            "worker-a's write overwrote worker-b's");
    report_of(outcome, PropertyId::Fence2).violations = 3;
    set_verdict(report_of(outcome, PropertyId::Live2), Verdict::NotExercised);
    violate(outcome, PropertyId::Belief1, sim::SimTime{9'000'000'000}, "both believe");
    set_verdict(report_of(outcome, PropertyId::Belief1), Verdict::Excused);
    report_of(outcome, PropertyId::Belief1).first->excused_by =
        properties::Need{sim::Assumption::ClockRate, sim::ProcessKind::Client};
    harness::Demands demands;
    demands.violated = {PropertyId::Fence2};
    const std::string text = harness::verdict_text(outcome, demands, {});
    CHECK(text == golden("verdict.txt", text));
    const std::string full = harness::verdict_text(outcome, demands, {{}, 0, true});
    CHECK(full == golden("verdict_verbose.txt", full));
}

TEST_CASE("printed: many missed marks are listed only if verbose or inconclusive") {
    const Outcome outcome = held_outcome(1);
    harness::Demands demands;
    demands.required_marks = {"lease-expired", "leader-changed", "two-leaders"};
    const auto lists = [&](bool verbose) {
        return harness::verdict_text(outcome, demands, {{}, 0, verbose}).contains("two-leaders");
    };
    CHECK_FALSE(lists(false));
    CHECK(harness::verdict_text(outcome, demands, {}).contains("3 of 3 required marks"));
    CHECK(lists(true));
    demands.violated = {PropertyId::Fence2};
    CHECK(lists(false));
}

TEST_CASE("printed: a green run whose fault was too weak gets a warning") {
    Outcome outcome = held_outcome(1);
    outcome.exercise.weakness = harness::Weakness::ShortWork;
    harness::Demands demands;
    const auto warns = [&] {
        return harness::verdict_text(outcome, demands, {}).contains("workload.hold");
    };
    CHECK(warns());
    SECTION("the fault was strong enough") {
        outcome.exercise = {};
        CHECK_FALSE(warns());
    }
    SECTION("the scenario says itself what has to happen") {
        demands.required_marks = {"leader-changed"};
        CHECK_FALSE(warns());
    }
    SECTION("no fault fired") {
        outcome.exercise.weakness = harness::Weakness::NeverFired;
        CHECK(harness::warning_of(outcome, demands).starts_with("no fault fired"));
    }
}

}  // namespace lockstep::test
