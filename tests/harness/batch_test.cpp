#include "harness/report/batch.hpp"

#include "harness/verdict/verdict_of_runs.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/settled.hpp"

#include <algorithm>

namespace lockstep::test {
namespace {

harness::Batch batch_of(std::uint64_t runs, const std::vector<harness::FaultCount>& faults) {
    harness::Batch batch;
    harness::Demands demands;
    demands.list = {{harness::DemandKind::RandomKind, "pause"}};
    batch.tallies = {{"one", demands}, {"two", demands}};
    batch.repeats = {{"one", {}}, {"two", {}}};
    for (std::uint64_t seed = 1; seed <= runs; ++seed) {
        Outcome outcome = held_outcome(seed);
        outcome.faults = faults;
        batch.tallies[0].add(outcome);
        batch.tallies[1].add(outcome);
    }
    return batch;
}

}  // namespace

TEST_CASE("batch: a kind of fault that a swarm names must fire, however few the runs") {
    const harness::SettledBatch silent = settled(batch_of(2, {{"pause", 1, 0, 1}}));
    CHECK(exit_code(verdict_of(silent)) == harness::ExitCode::Inconclusive);
    CHECK(harness::batch_text(silent, {}).contains("INCONCLUSIVE  one: the random fault pause"));
    CHECK(verdict_of(settled(batch_of(2, {{"pause", 2, 1, 1}}))).has_passed());
}

TEST_CASE("batch: a scenario without a run leaves it undecided, and is not as expected") {
    harness::Batch batch = batch_of(2, {{"pause", 1, 1, 0}});
    batch.tallies.resize(12, batch_of(0, {}).tallies[0]);
    batch.repeats.resize(12);
    CHECK(exit_code(verdict_of(settled(batch))) == harness::ExitCode::Undecided);
    const std::string text = harness::batch_text(settled(batch), {});
    CHECK(text.contains("2 of 12 as expected"));
    CHECK(text.contains("UNDECIDED  10 of 12 scenarios had no run"));
}

TEST_CASE("batch: a violation outweighs what was given up, and that outweighs doubts") {
    CHECK(exit_code(verdict_of(settled(batch_of(0, {})))) ==
          harness::ExitCode::Undecided);  // of nothing
    auto batch = batch_of(20, {{"pause", 1, 0, 1}});
    batch.exploration.given_up = {{0, 7}};
    CHECK(exit_code(harness::verdict_of(settled(batch))) == harness::ExitCode::Undecided);
    Outcome bad = held_outcome(21);
    violate(bad, PropertyId::Lock1, sim::SimTime{1}, "two holders");
    batch.tallies[0].add(bad);
    CHECK(exit_code(harness::verdict_of(settled(batch))) == harness::ExitCode::Violated);
}

TEST_CASE("batch: inconclusive scenarios are counted apart from those that failed") {
    const auto text = [](const harness::Batch& batch) {
        return harness::batch_text(settled(batch), {});
    };
    harness::Batch batch = batch_of(20, {{"pause", 1, 1, 1}});
    batch.tallies.resize(12, batch.tallies[0]);  // so many that they are summarized
    batch.repeats.resize(12);
    CHECK(text(batch).contains("12 of 12 as expected\n"));
    batch.tallies[0] = batch_of(20, {{"pause", 1, 0, 1}}).tallies[0];
    CHECK(text(batch).contains("12 of 12 as expected, 1 of them inconclusive\n"));
    Outcome bad = held_outcome(21);
    violate(bad, PropertyId::Lock1, sim::SimTime{1}, "two holders");
    batch.tallies[1].add(bad);
    CHECK(text(batch).contains("11 of 12 as expected, 1 of them inconclusive\n"));
}

TEST_CASE("batch: an excuse names its assumption, over scenarios and their sum") {
    const auto batch = mixed_batch();
    const auto row = harness::property_row(batch, PropertyId::Belief1);
    CHECK(row.sum.excused == 1);
    CHECK(row.sum.excused_by == std::map<std::string, std::uint64_t>{{"clock-rate(server)", 1}});
    CHECK(harness::role_rows(batch) ==
          std::map<std::string, std::uint64_t>{{"holder", 3}, {"leader", 6}});
    CHECK(harness::trigger_row(batch).waited == 6);
    CHECK(harness::trigger_row(batch).met == 3);
}

}  // namespace lockstep::test
