#include "harness/report/batch.hpp"

#include "harness/verdict/verdict_of_runs.hpp"
#include "tests/harness/fixtures.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>

namespace lockstep::test {
namespace {

harness::Batch batch_of(std::uint64_t runs, const std::vector<harness::FaultCount>& faults) {
    harness::Batch batch;
    batch.tallies = {{"one", {}}, {"two", {}}};
    batch.repeats = {{"one", {}}, {"two", {}}};
    for (std::uint64_t seed = 1; seed <= runs; ++seed) {
        Outcome outcome = held_outcome(seed);
        outcome.faults = faults;
        batch.tallies[0].add(outcome);
        batch.tallies[1].add(outcome);
    }
    return batch;
}

std::vector<harness::FaultCount> every_kind() {
    std::vector<harness::FaultCount> all;
    for (std::size_t i = 0; i < sim::fault_kinds; ++i)
        all.push_back({std::string(sim::to_string(static_cast<sim::FaultKind>(i))), 1, 1, 0});
    return all;
}

}  // namespace

TEST_CASE("batch: a kind of fault that was planned often and never fired is not to be trusted") {
    const auto silent = batch_of(10, {{"pause", 1, 0, 1}});  // ten times in each scenario
    REQUIRE(harness::batch_doubts(silent).size() == 1);
    CHECK(harness::batch_doubts(silent)[0].find("pause was planned 20 times") != std::string::npos);
    CHECK(exit_code(verdict_of(silent)) == harness::ExitCode::Inconclusive);
    CHECK(harness::batch_text(silent, {}).find("INCONCLUSIVE  all scenarios: fault pause") !=
          std::string::npos);
    // Too few to say; often enough in one scenario, which says so itself; fired once.
    CHECK(exit_code(verdict_of(batch_of(9, {{"pause", 1, 0, 1}}))) ==
          harness::ExitCode::AsExpected);
    const auto loud = batch_of(20, {{"pause", 1, 0, 1}});
    CHECK(harness::batch_doubts(loud).empty());
    CHECK(harness::verdict_of(loud.tallies[0]).texts(harness::Status::Inconclusive).size() == 1);
    CHECK(exit_code(verdict_of(loud)) == harness::ExitCode::Inconclusive);
    CHECK(exit_code(verdict_of(batch_of(10, {{"pause", 2, 1, 1}}))) ==
          harness::ExitCode::AsExpected);
}

TEST_CASE("batch: over the whole catalogue every kind of fault must have fired") {
    auto whole = batch_of(20, every_kind());
    whole.whole_catalogue = true;
    CHECK(exit_code(verdict_of(whole)) == harness::ExitCode::AsExpected);

    auto kinds = every_kind();
    const auto pause = std::find_if(kinds.begin(), kinds.end(),
                                    [](const auto& fault) { return fault.kind == "pause"; });
    kinds.erase(pause);
    auto lacking = batch_of(20, kinds);
    CHECK(exit_code(verdict_of(lacking)) ==
          harness::ExitCode::AsExpected);  // a part of the catalogue
    lacking.whole_catalogue = true;
    CHECK(harness::batch_doubts(lacking) ==
          std::vector<std::string>{"no scenario of the catalogue planned fault pause"});
    CHECK(exit_code(verdict_of(lacking)) == harness::ExitCode::Inconclusive);
    auto few = batch_of(19, kinds);
    few.whole_catalogue = true;
    CHECK(exit_code(verdict_of(few)) == harness::ExitCode::AsExpected);
}

TEST_CASE("batch: a violation outweighs what was given up, and that outweighs doubts") {
    CHECK(exit_code(verdict_of(batch_of(0, {}))) == harness::ExitCode::Undecided);  // of nothing
    auto batch = batch_of(20, {{"pause", 1, 0, 1}});
    batch.exploration.given_up = {{0, 7}};
    CHECK(exit_code(harness::verdict_of(batch)) == harness::ExitCode::Undecided);
    Outcome bad = held_outcome(21);
    violate(bad, PropertyId::Lock1, sim::SimTime{1}, "two holders");
    batch.tallies[0].add(bad);
    CHECK(exit_code(harness::verdict_of(batch)) == harness::ExitCode::Violated);
}

TEST_CASE("batch: inconclusive scenarios are counted apart from those that failed") {
    const auto text = [](const harness::Batch& batch) { return harness::batch_text(batch, {}); };
    harness::Batch batch = batch_of(20, {{"pause", 1, 1, 1}});
    batch.tallies.resize(12, batch.tallies[0]);  // so many that they are summarized
    batch.repeats.resize(12);
    CHECK(text(batch).find("12 of 12 as expected\n") != std::string::npos);
    batch.tallies[0] = batch_of(20, {{"pause", 1, 0, 1}}).tallies[0];
    CHECK(text(batch).find("12 of 12 as expected, 1 of them inconclusive\n") != std::string::npos);
    Outcome bad = held_outcome(21);
    violate(bad, PropertyId::Lock1, sim::SimTime{1}, "two holders");
    batch.tallies[1].add(bad);
    CHECK(text(batch).find("11 of 12 as expected, 1 of them inconclusive\n") != std::string::npos);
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
