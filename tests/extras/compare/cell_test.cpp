#include "extras/compare/cell.hpp"

#include "extras/compare/compare_json.hpp"
#include "extras/compare/verdict.hpp"
#include "tests/extras/compare/compared.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::test {
namespace {

using compare::Cell;
using compare::CellRun;
using compare::Harm;
using compare::Trial;

constexpr Duration normal = seconds(20);

CellRun outcome_of(std::uint64_t seed, Duration vacant = {}) {
    CellRun outcome{held_outcome(seed), vacant};
    outcome.faults = {{"pause", 1, 1, 0}};
    return outcome;
}

CellRun with_violation(std::uint64_t seed, PropertyId id, Verdict verdict = Verdict::Violated) {
    CellRun outcome = outcome_of(seed);
    violate(outcome, id, sim::SimTime{1}, "why");
    set_verdict(report_of(outcome, id), verdict);
    return outcome;
}

}  // namespace

TEST_CASE("compare: a cell counts the runs in which the lock came to harm") {
    Trial trial;
    CHECK(compare::verdict_of(trial) == "not exercised");
    trial.cell.add(outcome_of(1), normal, false);
    CHECK(compare::verdict_of(trial) == "held in 1 run");
    trial.cell.add(with_violation(2, PropertyId::Belief1), normal, false);
    CHECK(compare::verdict_of(trial) == "two holders in 1 of 2");
    CHECK(compare::telling_sample(trial).seed == 2);
    trial.cell.add(with_violation(3, PropertyId::Fence2), normal, false);
    trial.cell.add(outcome_of(4, seconds(20)), normal, false);
    trial.cell.add(outcome_of(5, seconds(21)), normal, false);
    trial.cell.add(outcome_of(6, milliseconds(34'460)), normal, false);
    CHECK(compare::verdict_of(trial) ==
          "lost updates in 1 of 6; two holders in 1 of 6; stuck for 34.5 s in 2 of 6");
    CHECK(compare::word_of(trial) == "lost");
    CHECK(trial.cell.harm(Harm::Stuck).seed == 6);  // the longest time
}

TEST_CASE("compare: what a broken assumption excuses is harm, too") {
    Cell cell;
    cell.add(with_violation(1, PropertyId::Belief1, Verdict::Excused), normal, false);
    CHECK(cell.worst() == Harm::TwoHolders);
    Cell other;
    other.add(with_violation(1, PropertyId::Time1, Verdict::Excused), normal, false);
    CHECK_FALSE(other.worst());
}

TEST_CASE("compare: a broken promise shows if no client came to harm") {
    Trial trial;
    trial.cell.add(with_violation(1, PropertyId::Lock4), normal, false);
    CHECK(compare::verdict_of(trial) == "breaks LOCK-4 in 1 of 1");
    trial.cell.add(with_violation(2, PropertyId::Belief1), normal, false);
    CHECK(compare::verdict_of(trial) == "two holders in 1 of 2");
}

TEST_CASE("compare: a run without the trouble proves nothing") {
    CellRun missed = outcome_of(1);
    missed.faults = {{"pause", 1, 1, 0}, {"cut", 2, 0, 2}};
    Cell cell;
    cell.add(missed, normal, false);
    CHECK(cell.runs() == 0);
    CHECK(cell.missed() == 1);
    cell.add(missed, normal, true);  // of random faults, some always miss
    CHECK(cell.runs() == 1);
}

TEST_CASE("compare: runs without work prove nothing, with or without fencing") {
    CellRun idle = outcome_of(1);
    idle.exercise.no_work = true;
    Trial trial;
    trial.cell.add(idle, normal, false);
    CHECK(compare::word_of(trial) == "inconclusive");
    compare::Comparison comparison = compared({{"redis"}, {"paused-worker"}, {}}, 1);
    comparison.trials[0].cell = trial.cell;
    CHECK(compare::comparison_json(comparison, {}).contains("\"unproven\""));
    trial.cell.add(with_violation(2, PropertyId::Fence2), normal, false);
    trial.fenced.emplace().add(idle, normal, false);
    CHECK(compare::word_of(trial) == "lost");
}

TEST_CASE("compare: fencing tokens change the colour of lost updates") {
    Trial trial;
    trial.cell.add(with_violation(1, PropertyId::Fence2), normal, false);
    CHECK(compare::grade_of(trial) == compare::Grade::Bad);
    trial.fenced.emplace().add(outcome_of(1), normal, false);
    CHECK(compare::grade_of(trial) == compare::Grade::Fenced);
    CHECK(compare::verdict_of(trial) == "lost updates in 1 of 1, none with fencing");
    trial.fenced->add(with_violation(2, PropertyId::Fence2), normal, false);
    CHECK(compare::grade_of(trial) == compare::Grade::Bad);
    CHECK(compare::verdict_of(trial) == "lost updates in 1 of 1, 1 with fencing");
}

}  // namespace lockstep::test
