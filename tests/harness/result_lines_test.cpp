#include "harness/verdict/result_lines.hpp"

#include "harness/result/effects.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <vector>

namespace lockstep::test::result_lines {
namespace {

using enum PropertyId;
using harness::Tally;

constexpr const char* fenced = "mutual exclusion under fencing";

/// Two workers wanted the lock, and all properties held.
Outcome contended() {
    Outcome outcome = held_outcome(1);
    outcome.figures.runs = 1;
    return outcome;
}

Outcome violating(PropertyId id) {
    Outcome outcome = contended();
    violate(outcome, id, {}, "broke");
    return outcome;
}

Outcome excusing(PropertyId id) {
    Outcome outcome = violating(id);
    Report& report = report_of(outcome, id);
    set_verdict(report, Verdict::Excused);
    report.excusable = true;
    if (report.first) report.first->excused_by = {sim::Assumption::ClockRate, {}};
    return outcome;
}

Tally tally_of(const std::vector<Outcome>& outcomes, const std::vector<PropertyId>& intended = {}) {
    harness::Demands demands;
    demands.violated = intended;
    Tally tally("s", demands);
    for (const Outcome& outcome : outcomes) tally.add(outcome);
    return tally;
}

bool names(const std::vector<Tally>& tallies, const std::string& promise) {
    return harness::held_lines(tallies).front().text.contains(promise);
}

TEST_CASE("results: one violation takes mutual exclusion off the list, in any scenario") {
    REQUIRE(names({tally_of({contended()})}, fenced));
    for (const PropertyId id : {Lock1, Act1, Fence1}) {
        INFO(properties::code_of(id));
        CHECK_FALSE(names({tally_of({contended(), contended(), violating(id)})}, "exclusion"));
        CHECK_FALSE(names({tally_of({contended()}), tally_of({violating(id)})}, "exclusion"));
    }
    for (const PropertyId id : {Grant1, Lin1, Fence2, Belief1})
        CHECK(names({tally_of({contended(), violating(id)})}, fenced));
    CHECK_FALSE(names({tally_of({contended(), violating(Lock2)})}, fenced));
    CHECK_FALSE(names({tally_of({contended(), violating(Grant1)})}, "no lost grant"));
}

TEST_CASE("results: mutual exclusion needs rivals, and fencing needs a store that checks") {
    CHECK_FALSE(names({tally_of({held_outcome(1)})}, "exclusion"));
    Outcome unfenced = contended();
    set_verdict(report_of(unfenced, Fence1), Verdict::NotExercised);
    report_of(unfenced, Fence1).checks = 0;
    CHECK_FALSE(names({tally_of({unfenced})}, fenced));
    CHECK(names({tally_of({unfenced})}, "never two holders"));
}

TEST_CASE("results: excused runs are named, and cannot be all the evidence") {
    const std::vector two_believe{tally_of({contended(), excusing(Belief1)})};
    CHECK(names(two_believe, fenced));
    CHECK(harness::excused_line(two_believe).text.starts_with("two clients believed"));
    CHECK_FALSE(names(two_believe, "except"));
    CHECK(
        names({tally_of({contended(), contended(), excusing(Fence1)})}, "except in excused runs"));
    CHECK(names({tally_of({contended()}), tally_of({excusing(Lock1)})},
                std::string(fenced) + " (in s)"));
    CHECK_FALSE(names({tally_of({excusing(Lock1)})}, "exclusion"));
    CHECK_FALSE(names({tally_of({excusing(Lock1), excusing(Lock2)})}, "exclusion"));
}

TEST_CASE("results: a scenario that loses updates on purpose shows no mutual exclusion") {
    std::vector unfenced{contended(), violating(Fence2)};
    for (Outcome& run : unfenced) run.effects.add(harness::Effect::RunsWithoutFencing);
    const Tally lossy = tally_of(unfenced, {Fence2});
    CHECK_FALSE(names({lossy}, "exclusion"));
    const std::vector both{lossy, tally_of({contended()})};
    CHECK(names(both, std::string(fenced) + " (in s)"));
    CHECK(harness::intended_line(both).text == "on purpose in s: lost update");
}

}  // namespace
}  // namespace lockstep::test::result_lines
