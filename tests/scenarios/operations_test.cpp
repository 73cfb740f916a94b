#include "scenarios/format/operations.hpp"

#include "harness/catalogue.hpp"
#include "harness/run.hpp"
#include "harness/services.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/format/scenario_toml.hpp"
#include "tests/scenarios/workloads/workload_runs.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/scenario_text.hpp"
#include "tools/repro/fingerprint.hpp"
#include "tools/repro/repro.hpp"
#include "tools/repro/shrink/shrink.hpp"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

/// Scenarios with operations and shards: their files, and what happens in their runs.
namespace lockstep::test::operations {
namespace {

using scenario::Operation;
using scenario::OperationKind;
using scenario::Scenario;

/// A run in which no property is violated.
struct Sound : workload_runs::Run {
    explicit Sound(const Scenario& s, std::uint64_t seed = 1) : Run(s, seed) {
        CHECK(violated() == std::vector<std::string>());
    }
    /// The events of one kind in this part of the run, each with its record.
    template <class Event>
    auto found(Duration from = {}, Duration to = Duration::max()) const {
        std::vector<std::pair<harness::LoggedEvent, Event>> all;
        for (const harness::LoggedEvent& logged : outcome.log) {
            const Event* e = std::get_if<Event>(std::get_if<events::Event>(&logged.what));
            if (e != nullptr && logged.at.ns >= from.ns && logged.at.ns < to.ns)
                all.emplace_back(logged, *e);
        }
        return all;
    }
};

std::string refusal(const std::string& text) {
    const auto read = scenario::parse_scenario(text, "f.toml", {"raft", harness::check_service});
    return read ? "accepted" : scenario::to_string(read.error());
}

std::string operation(const std::string& kind, const std::string& more = "") {
    return "[[operation]]\nkind = \"" + kind + "\"\n" + more + "\n";
}

}  // namespace

TEST_CASE("scenario: operations and groups are read, printed and read back") {
    const Scenario s = scenario_from(R"(
        [cluster]
        servers = 4
        shards = 2
        group_size = 3
        spares = 1
        [[operation]]
        kind = "add"
        learner = true
        [[operation]]
        kind = "transfer"
        aim = "follower"
        at = "2s"
        group = 1
        overlaps = true
        [[operation]]
        kind = "replace"
        aim = "servers"
        at = "3s"
        disk_lost = true
        [[operation]]
        kind = "remove"
        aim = "n5"
        at = "4s"
        keeps_running = true)");
    CHECK(s.cluster.shards == 2);
    CHECK(s.cluster.group_size == 3);
    CHECK(s.cluster.spares == 1);
    const std::vector<Operation> listed{
        {.kind = OperationKind::Add, .learner = true},
        {.kind = OperationKind::Transfer,
         .aim = "follower",
         .at = seconds(2),
         .group = 1,
         .overlaps = true},
        {.kind = OperationKind::Replace, .aim = "servers", .at = seconds(3), .disk_lost = true},
        {.kind = OperationKind::Remove, .aim = "n5", .at = seconds(4), .keeps_running = true}};
    CHECK(s.operations == listed);
    CHECK(scenario_from(scenario::to_toml(s)) == s);

    const scenario::Resolved resolved = scenario::resolve(s, 1);
    std::vector<std::string> aims;
    aims.reserve(resolved.operations.size());
    for (const Operation& single : resolved.operations) aims.push_back(single.aim);
    CHECK(aims == std::vector<std::string>{"", "follower", "n1", "n2", "n3", "n4", "n5"});
    CHECK(resolved.first_servers() == 4);
    CHECK(resolved.servers.back() == "n9");  // one new server for the add, four for the replace
}

TEST_CASE("scenario: a wrong operation or group is refused with its line and what was expected") {
    const std::vector<std::pair<std::string, std::string>> cases{
        {"[[operation]]\naim = \"n1\"", "add, remove, replace or transfer"},
        {operation("remove"), "a server, leader or follower"},
        {operation("promote"), "f.toml:2: operation[1].kind: "},
        {"[operation]\nkind = \"add\"", "[[operation]] tables"},
        {operation("add", "lerner = true"), "f.toml:3: operation[1].lerner: unknown key"},
        {operation("add", "aim = \"n1\""),
         "f.toml:3: operation[1].aim: found \"n1\"; leave it out"},
        {operation("remove", "aim = \"n4\""),
         "f.toml:3: operation[1].aim: found \"n4\"; expected n1 to n3, leader or follower"},
        {operation("transfer", "aim = \"servers\""), "operation[1].aim: found \"servers\""},
        {operation("replace", "aim = \"holder\""), "or servers for each in turn"},
        {operation("add") + operation("add", "at = \"9s\"") + "[run]\nfaults_for = \"9s\"",
         "f.toml:6: operation[2].at: found 9s; expected at least 0s and less than 9s"},
        {operation("add", "group = 1"), "operation[1].group: found 1; expected less than"},
        {operation("replace", "aim = \"n1\"\nlearner = true"), "f.toml:4: operation[1].learner"},
        {operation("remove", "aim = \"n1\"\ndisk_lost = true"), "f.toml:4: operation[1].disk_lost"},
        {operation("add", "keeps_running = true"), "f.toml:3: operation[1].keeps_running"},
        {"[cluster]\nshards = 0", "f.toml:2: cluster.shards: found 0; expected 1 to 64"},
        {"[cluster]\nshards = 65", "f.toml:2: cluster.shards: found 65; expected 1 to 64"},
        {"[cluster]\ngroup_size = 4", "f.toml:2: cluster.group_size: found 4; expected 3"},
        {"[cluster]\nservers = 7\nshards = 2\ngroup_size = 3",
         "f.toml:4: cluster.group_size: found 3; expected 4 to 7"},
        {"[cluster]\nservers = 20\nshards = 2\ngroup_size = 9",
         "f.toml:3: cluster.shards: found 2; expected more"},
        {"[cluster]\nservers = 10", "f.toml:2: cluster.servers: found 10"},
        {"[cluster]\nspares = 21",
         "f.toml:2: cluster.spares: found 21 new servers; expected at most 20"},
        {"[swarm]\noperations = 201",
         "f.toml:2: swarm.operations: found 201 operations; expected at most 200"},
        {"service = \"etcd\"\n[cluster]\nshards = 2", "f.toml:3: cluster.shards: leave it out"},
        {"service = \"etcd\"\n" + operation("add"), "operation: leave it out"},
        {"[cluster]\nservers = 48\nshards = 16\ngroup_size = 3\nspares = 15", "accepted"},
    };
    for (const auto& [text, expected] : cases) {
        const std::string said = refusal(text);
        CAPTURE(text, said, expected);
        CHECK(said.contains(expected));
    }
}

TEST_CASE("scenario: a swarm draws operations only if it is told to") {
    for (const Scenario& s :
         {scenario_from("[swarm]\nkinds = \"all\""), harness::load_scenario("chaos", {}).value()}) {
        for (std::uint64_t seed = 1; seed <= 10; ++seed) {
            const scenario::Resolved resolved = scenario::resolve(s, seed);
            CHECK(resolved.operations.empty());
            CHECK_FALSE(resolved.has_groups());
        }
    }
}

TEST_CASE("scenario: drawn operations are valid, of every kind, and follow the listed ones") {
    const std::string spares = GENERATE("0", "2");
    const Scenario s =
        scenario_from("[cluster]\nspares = " + spares + "\n[swarm]\noperations = 8\n" +
                      operation("transfer", "aim = \"n2\""));
    std::set<OperationKind> kinds;
    std::set<std::size_t> counts;
    for (std::uint64_t seed = 1; seed <= 60; ++seed) {
        CAPTURE(spares, seed);
        const std::vector<Operation> drawn = scenario::draw_operations(s, seed);
        Scenario listed = s;
        listed.operations.append_range(drawn);
        REQUIRE(scenario::check(listed).error_or(scenario::Objection()).message == "");
        CHECK(scenario::resolve(s, seed).operations == listed.operations);
        counts.insert(drawn.size());
        for (const Operation& one : drawn) kinds.insert(one.kind);
    }
    CHECK(kinds.size() == 4);
    CHECK(counts == std::set<std::size_t>{1, 2, 3, 4, 5, 6, 7, 8});
}

TEST_CASE("scenario: a repro with drawn operations and shards gives the same run") {
    const Scenario s = scenario_from(
        "[cluster]\nshards = 2\nlocks = 5\n[run]\nfaults_for = \"8s\"\n[swarm]\noperations = 4");
    const std::uint64_t seed = GENERATE(1U, 2U, 3U);
    const harness::Outcome outcome = harness::run(s, seed);
    const Scenario pinned = scenario::pinned(s, scenario::resolve(s, seed));
    const repro::Repro repro = repro::make_repro(pinned, outcome, {{}, "stuck"});
    Scenario read = scenario_from(repro::to_toml(repro));
    REQUIRE_FALSE(read.operations.empty());
    CHECK(harness::run(read, seed).digest == outcome.digest);
    CHECK(repro::repro_content(read) == repro.content);
    read.operations.back().overlaps = !read.operations.back().overlaps;
    CHECK(repro::repro_content(read) != repro.content);
}

TEST_CASE("scenario: three groups on three servers come to have three different leaders") {
    const Scenario s =
        scenario_from("[cluster]\nshards = 3\nlocks = 6\n[run]\nfaults_for = \"30s\"");
    std::uint64_t transfers = 0;
    for (std::uint64_t seed = 1; seed <= 3; ++seed) {
        const Sound run(s, seed);
        std::vector<std::uint32_t> leaders(3);
        for (const auto& [logged, e] : run.found<events::BecameLeader>())
            leaders.at(logged.group) = logged.process.value;
        CHECK(leaders == std::vector<std::uint32_t>{1, 2, 3});
        transfers += run.reached(harness::Mark::LeadershipTransferred);
    }
    CHECK(transfers > 0);
}

TEST_CASE("scenario: a group without a majority stops only its own locks") {
    const Sound run(harness::load_scenario("one-shard-stops", {}).value());
    const auto granted = [&](Duration from, Duration to) {
        std::set<std::uint32_t> locks;
        for (const auto& [logged, e] : run.found<events::Granted>(from, to))
            locks.insert(e.lock.value);
        return locks;
    };
    // The hashes of job-4 and job-5 are odd. Group 0 has no majority from 10 s to 30 s.
    CHECK(granted(seconds(11), seconds(30)) == std::set<std::uint32_t>{4, 5});
    CHECK(granted(seconds(30), Duration::max()).size() == 6);
    std::set<std::uint32_t> expired_in;
    for (const auto& [logged, e] : run.found<events::ExpiryProposed>())
        expired_in.insert(logged.group);
    CHECK(expired_in == std::set<std::uint32_t>{0});
}

TEST_CASE("scenario: a client renews once for each group that it uses, not for each lock") {
    // Three names have a hash of 0 or 2 modulo 4, and twelve reach every group.
    const auto [locks, used] = GENERATE(std::pair(3U, 2U), std::pair(12U, 4U));
    Scenario s = scenario_from(R"(
        cluster = { shards = 4, clients = 1 }
        lease = { ttl = "6s", renew_every = "1s" }
        workload = { kind = "many_locks", think = "10ms", hold = "300ms" }
        run = { faults_for = "50s" })");
    s.cluster.locks = locks;
    const Sound run(s);
    std::map<std::uint32_t, int> renewals;
    for (const auto& [logged, e] : run.found<events::RenewalSent>(seconds(30), seconds(50)))
        ++renewals[logged.group];
    CHECK(renewals.size() == used);
    for (const auto& [group, count] : renewals) {
        CHECK(count >= 20);
        CHECK(count <= 23);  // jitter takes up to a tenth off each second
    }
    CHECK(run.found<events::SessionOpened>({}, seconds(50)).size() == used);
}

TEST_CASE("scenario: a holder keeps its lock while every server is replaced") {
    const Sound run(harness::load_scenario("replace-every-server", {"workload.hold=40s"}).value());
    constexpr std::uint64_t n4_to_n6 = 0b111'0000;
    const auto members = run.found<events::MembersChanged>();
    REQUIRE_FALSE(members.empty());
    CHECK(members.back().second.voters.value == n4_to_n6);
    CHECK_FALSE(members.back().second.learners);
    CHECK(run.found<events::Granted>({}, seconds(40)).size() == 1);
    CHECK(run.count<events::LossTold>() == 0);

    const auto [told, grant] = run.found<events::GrantTold>().at(0);
    std::uint64_t known = 0;
    for (const auto& [logged, e] : run.found<events::ServersLearned>())
        if (logged.process == told.process) known = e.servers.value;
    CHECK(known == n4_to_n6);
    const auto last = run.found<events::Granted>().back();
    CHECK(last.first.process >= NodeId(4));
    CHECK(last.second.token > grant.token);
}

TEST_CASE("scenario: a server that lost its disk stays out, and returns under a new id") {
    const Sound run(
        scenario_from("[run]\nfaults_for = \"20s\"\n" + operation("replace", R"(aim = "n2"
                                                          at = "5s"
                                                          disk_lost = true
                                                          keeps_running = true)")));
    std::set<std::string> reports_of_n2;
    for (const harness::LoggedEvent& logged : run.outcome.log)
        if (const auto* event = std::get_if<events::Event>(&logged.what))
            if (logged.process == NodeId(2) && logged.at.ns > seconds(5).ns)
                reports_of_n2.emplace(events::kind_name(event->index()));
    CHECK(run.reached(harness::Mark::LogMissing) == 1);  // the final restart reaches no mark
    CHECK(reports_of_n2 == std::set<std::string>{"log-missing"});

    using Sets = std::pair<std::uint64_t, std::uint64_t>;  // voters and learners
    std::map<LogIndex, Sets> by_entry;
    for (const auto& [logged, e] : run.found<events::MembersChanged>())
        if (e.index) by_entry[e.index] = {e.voters.value, e.learners.value};
    std::vector<Sets> steps;
    steps.reserve(by_entry.size());
    for (const auto& [index, sets] : by_entry) steps.push_back(sets);
    CHECK(steps == std::vector<Sets>{{0b0'1110, 0b1'0000}, {0b1'1110, 0}, {0b1'1010, 0}});
}

TEST_CASE(
    "scenario: shrinking drops the operations, spares and shards that a failure does not need") {
    Scenario s = harness::load_scenario("pause-past-lease", {"resource.fencing=none"}).value();
    s.cluster.shards = 2;
    s.operations = {{.kind = OperationKind::Add},
                    {.kind = OperationKind::Transfer, .aim = "follower", .group = 1},
                    {.kind = OperationKind::Replace, .aim = "n1", .at = seconds(1)}};
    const repro::Fingerprint why = repro::fingerprints(harness::run(s, 1)).at(0);
    const repro::Shrunk shrunk = repro::shrink(s, 1, why, {.budget = std::chrono::seconds(0)});
    CHECK(shrunk.scenario.operations.empty());
    CHECK(shrunk.scenario.cluster.shards == 1);
    CHECK(scenario::server_names(shrunk.scenario).size() == 1);
    CHECK(std::ranges::count(repro::fingerprints(shrunk.outcome), why) == 1);
}

}  // namespace lockstep::test::operations
