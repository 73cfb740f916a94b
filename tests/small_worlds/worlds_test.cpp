#include "tests/small_worlds/worlds.hpp"

#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"

#include <cstdio>
#include <cstdlib>
#include <string>

namespace lockstep::test::small_worlds {
namespace {

std::uint64_t first_seed() {
    const char* seed = std::getenv("LOCKSTEP_PROPERTY_SEED");
    return seed == nullptr ? 1 : std::stoull(seed);
}

/// Prints a failure by itself, because Catch2 would break the lines of the steps and the command.
Reached require_no_violation(const Result& result) {
    if (!result.violated.empty()) {
        std::string command = wants_all_cases() ? "LOCKSTEP_ALL_CASES=1 " : "";
        if (result.seed) command += "LOCKSTEP_PROPERTY_SEED=" + std::to_string(*result.seed) + " ";
        command += "build/dev/tests/tests_small_worlds '" +
                   Catch::getResultCapture().getCurrentTestName() + "'";
        std::printf("\n%s\nreproduce  %s\n", result.story.c_str(), command.c_str());
    }
    REQUIRE(result.violated == "");
    return result.reached;
}

/// Without these events, the checks of both promises would have nothing to judge.
void check_lock_was_contested(const Reached& reached) {
    CHECK(reached.may_act > 0);
    CHECK(reached.expired_holders > 0);
    CHECK(reached.later_holders > 0);
}

bool tells(const Result& result, const std::string& words) {
    return result.story.contains(words);
}

int faults_in(const Result& result) {
    int faults = 0;
    for (std::size_t at = 0; (at = result.story.find("FAULT", at + 1)) != std::string::npos;)
        ++faults;
    return faults;
}

}  // namespace

TEST_CASE("service: three servers and three clients keep both promises under any one fault") {
    const Reached reached = require_no_violation(
        search(ServiceBounds{.servers = 3, .clients = 3, .faults = 1, .ticks = few_or_all(4, 5)}));
    CHECK(reached.waiters == 2);
    CHECK(reached.writes == 1);
    CHECK(reached.committing_term >= Term(2));
    check_lock_was_contested(reached);
}

TEST_CASE("service: one server and two clients keep both promises under any two faults") {
    const Reached reached = require_no_violation(
        search(ServiceBounds{.servers = 1, .clients = 2, .faults = 2, .ticks = few_or_all(3, 5)}));
    CHECK(reached.writes == 1);
    CHECK(reached.committing_term >= Term(3));
    check_lock_was_contested(reached);
    CHECK(reached.refused_writes > 0);
}

TEST_CASE("service: both promises hold with further calls and with each option") {
    for (const ServiceBounds& bounds : first_or_all<ServiceBounds>(
             1,
             {{.ticks = 4, .calls = 1, .writes = 2, .hold_max = 2, .lock_delay = 1},
              {.clients = 1,
               .faults = 2,
               .ticks = 4,
               .writes = 0,
               .checkpoint_every = 1,
               .snapshot_every = 2,
               .renewals_kept = 1},
              {.servers = 3, .clients = 1, .writes = 0, .checkpoint_every = 1, .snapshot_every = 2},
              {.servers = 3, .ticks = 4, .calls = 1}}))
        CHECK(require_no_violation(search(bounds)).sessions >= 1);
}

TEST_CASE("service: both promises hold on random walks") {
    const Reached reached =
        require_no_violation(walk_service(first_seed(), few_or_all(2'500, 10'000)));
    CHECK(reached.waiters >= 3);
    CHECK(reached.sessions >= 3);
    CHECK(reached.writes >= 3);
    check_lock_was_contested(reached);
    CHECK(reached.refused_writes > 0);
}

TEST_CASE("table: it follows its model for requests in any order and number") {
    for (const TableBounds& bounds : first_or_all<TableBounds>(2, {{.requests = {1, 1, 1}},
                                                                   {.requests = {2, 1}, .locks = 2},
                                                                   {.requests = {3, 1}},
                                                                   {.requests = {2, 2}},
                                                                   {.requests = {2, 1, 1}}}))
        CHECK(require_no_violation(search(bounds)).waiters >= bounds.requests.size() - 1);
}

TEST_CASE("table: all histories with one fingerprint have the same successors") {
    require_no_violation(
        search(TableBounds{.requests = {few_or_all(1U, 2U), 1}, .compares_histories = true}));
}

TEST_CASE("table: it follows its model on random walks") {
    const Reached reached =
        require_no_violation(walk_table(first_seed(), few_or_all(1'500, 6'000)));
    CHECK(reached.waiters >= 3);
    CHECK(reached.sessions >= 3);
}

// Keep these bounds far below the limit of states. A correct change, such as smaller appends, can
// make a search ten times as large.
TEST_CASE("raft: three replicas keep their promises on any network") {
    for (const RaftBounds& bounds : first_or_all<RaftBounds>(
             3, {{.campaigns = 2, .pre_vote = true},
                 {.campaigns = 1, .commands = 1, .crashes = 1, .slow_disks = true},
                 {.campaigns = 2, .slow_disks = true},
                 {.campaigns = 3},
                 {.campaigns = 2, .commands = 1},
                 {.campaigns = 2, .snapshots = 1, .crashes = 1},
                 {.campaigns = 1, .commands = 1, .snapshots = 1, .slow_disks = true}}))
        CHECK(require_no_violation(search(bounds)).committing_term >= Term(bounds.campaigns));
}

TEST_CASE("raft: three replicas keep their promises on random walks") {
    CHECK(
        require_no_violation(walk_raft(first_seed(), few_or_all(10'000, 50'000))).committing_term >=
        Term(4));
}

TEST_CASE("controls: a store without fencing loses an update after one fault") {
    const Result result = search(ServiceBounds{.faults = 2, .fencing = resource::Fencing::None});
    INFO(result.story);
    CHECK(result.violated == "mutual-exclusion");
    CHECK(faults_in(result) == 1);
    CHECK(tells(result, "the store receives from client"));
    CHECK(tells(result, "lost update"));
}

TEST_CASE("controls: a store that checks only writes loses an update") {
    const Result result =
        search(ServiceBounds{.faults = 2, .ticks = 4, .fencing = resource::Fencing::WriteOnly});
    INFO(result.story);
    CHECK(result.violated == "mutual-exclusion");
    CHECK(tells(result, "lost update"));
}

TEST_CASE("controls: a clock just beyond the drift bound loses a grant") {
    for (const bool deadlines : {true, false}) {
        const Result result =
            search(ServiceBounds{.clock_percent = 74, .checks_deadlines = deadlines});
        INFO(result.story);
        CHECK(result.violated == "no-lost-grant");
        CHECK(tells(result, deadlines ? "relies on session" : "may still act"));
    }
}

TEST_CASE("controls: a second history shows that the fingerprint lacks a field") {
    CHECK(search(RaftBounds{.slow_disks = true, .omits_outbox = true}).violated ==
          "complete-fingerprint");
}

TEST_CASE("controls: a search that does not finish fails") {
    CHECK(search(RaftBounds{.max_states = 100}).violated == "search-finishes");
}

TEST_CASE("controls: a seed repeats its walk without the walks before it") {
    for (const auto walk : {walk_service, walk_raft})
        CHECK(walk(1, 20).states == walk(1, 10).states + walk(11, 10).states);
}

}  // namespace lockstep::test::small_worlds
