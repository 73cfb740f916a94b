#include "extras/compare/comparison.hpp"

#include "core/base/format.hpp"
#include "extras/compare/compare_json.hpp"
#include "extras/compare/costs_table.hpp"
#include "extras/compare/markdown.hpp"
#include "extras/compare/page.hpp"
#include "extras/compare/verdict.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "tests/cli/program.hpp"
#include "tests/extras/compare/compared.hpp"
#include "tests/support/catch.hpp"

#include <cstddef>
#include <cstdlib>
#include <string>
#include <vector>

namespace lockstep::test {
namespace {

using compare::Comparison;
using compare::Harm;

bool has(const std::string& text, const std::string& part) {
    return text.contains(part);
}

}  // namespace

TEST_CASE("compare: one and two workers give the same table", "[long]") {
    const compare::Question question{
        {"postgres", "raft"}, {"no-faults", "clock-rates", "everything"}, {}};
    const std::string one = compare::comparison_json(compared(question, 3, 1), {});
    CHECK(one == compare::comparison_json(compared(question, 3, 2), {}));
    CHECK(has(one, "hand_over_p50_ns"));
}

TEST_CASE("compare: a setting that breaks the lock shows in the table") {
    const Comparison good = compared({{"redis"}, {"paused-worker"}, {}}, 5);
    CHECK(compare::word_of(good.trial(0, 0)) == "held");
    const Comparison bad = compared(
        {{"redis"}, {"paused-worker"}, {"service_settings.renewal=none", "fault[1].for=40s"}}, 5);
    CHECK(bad.trial(0, 0).cell.harm(Harm::LostUpdate).runs == 5);
    CHECK(compare::word_of(bad.trial(0, 0)) == "lost");
}

TEST_CASE("compare: trouble that cannot happen to a service is not exercised") {
    const Comparison comparison = compared(
        {{"redis"}, {"failover", "lost-notification"}, {"service_settings.wake_up=poll"}}, 1);
    CHECK(has(comparison.trial(0, 0).impossible, "service redis"));  // it has no leader
    // Its clients ask again and again, so no notification was there to be lost.
    CHECK(comparison.trial(0, 1).impossible.empty());
    for (std::size_t column = 0; column < 2; ++column)
        CHECK(compare::verdict_of(comparison.trial(0, column)) == "not exercised");
}

TEST_CASE("compare: the command of a bad cell reproduces the harm") {
    const Comparison comparison = compared({{"redis"}, {"holder-cut-off"}, {}}, 3);
    const compare::Trial& trial = comparison.trial(0, 0);
    REQUIRE(trial.cell.worst() == Harm::LostUpdate);
    const compare::Sample sample = compare::telling_sample(trial);
    const std::string command = compare::command_of(comparison, 0, 0);
    const auto answer = program::lockstep_says(command.substr(command.find(" run ")));
    CHECK(program::says(answer, "violated   FENCE-2"));
    CHECK(program::says(
        answer,
        fmt::format("{:016x}",
                    harness::run(trial.experiment.at(sample.strength), sample.seed).digest)));
}

TEST_CASE("compare: each bad cell has an explanation, and its settings repair the worst harm",
          "[long]") {
    const bool all = std::getenv("LOCKSTEP_LONG_TESTS") != nullptr;
    const Comparison comparison =
        compared(all ? compare::Question{} : compare::Question{{"raft", "redis"}, {}, {}}, 1);
    for (std::size_t row = 0; row < comparison.rows.size(); ++row)
        for (std::size_t column = 0; column < comparison.columns.size(); ++column) {
            const compare::Trial& trial = comparison.trial(row, column);
            if (!compare::is_bad(trial)) continue;
            INFO(compare::command_of(comparison, row, column) << "\n"
                                                              << compare::verdict_of(trial));
            CHECK_FALSE(trial.why.empty());
            if (trial.cell.worst() == Harm::LostUpdate) CHECK(trial.repaired.has_value());
            if (trial.repaired) CHECK(trial.repaired->worst() != trial.cell.worst());
        }
}

// docs/other-locks/compare.md shows the same for up to 2,000 clients.
TEST_CASE("compare: a release wakes one client of ZooKeeper's recipe, and all of the naive one") {
    const Comparison comparison = compared({{"zookeeper"}, {}, {}, {1, 5, 25}}, 1);
    REQUIRE(comparison.rows.size() == 2);
    REQUIRE(comparison.rows[1].changes == std::vector<std::string>{"watches=lock"});
    const compare::Costs& recipe = comparison.costs[0];
    const compare::Costs& naive = comparison.costs[1];
    for (std::size_t i = 0; i < recipe.queues.size(); ++i) {
        CHECK(recipe.queues[i].effort.woken_per_release() == 1);
        CHECK(naive.queues[i].effort.woken_per_release() == naive.queues[i].waiters);
    }
    const auto messages = [](const compare::Costs& costs, std::size_t queue) {
        return costs.messages_per_turn(costs.queues[queue].effort);
    };
    CHECK(messages(recipe, 2) < 1.2 * messages(recipe, 1));
    CHECK(messages(naive, 2) > 3 * messages(naive, 1));
}

TEST_CASE(
    "compare: a client that polls costs messages, also where a release does not free the lock") {
    const Comparison comparison = compared({{"kubernetes"}, {"no-faults"}, {}}, 1);
    const compare::Costs& costs = comparison.costs[0];
    CHECK(costs.messages_per_turn(costs.alone) > 1);
    const auto row = compare::costs_table(comparison).rows[0];
    CHECK(row[4] == "lease");  // nobody gets the lock while the hand-overs are measured
    CHECK(row[5] == "-");
}

TEST_CASE("compare: the pages escape what they quote, and link to the stories") {
    Comparison comparison = compared({{"redis"}, {"paused-holder"}, {}}, 2);
    comparison.columns[0].title = "<b>&";
    const std::string page = compare::comparison_page(
        comparison, std::vector<std::string>(comparison.trials.size(), "stories/a b.html"));
    CHECK_FALSE(has(page, "<b>&<"));
    CHECK(has(page, "&lt;b&gt;&amp;"));
    CHECK(has(page, "<a href=\"stories/a b.html\""));
    const std::string markdown = compare::markdown_text(comparison, "lockstep compare redis");
    CHECK(has(markdown, "* default: loses updates from a pause of "));
    CHECK(has(markdown, "\n    lockstep compare redis\n"));
}

}  // namespace lockstep::test
