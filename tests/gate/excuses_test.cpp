// Whole runs that need a row of the table of excuses, and runs that once passed without a right to.
#include "tests/gate/verdict_cases.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <string>

namespace lockstep::test::true_verdicts {
namespace {

/// Returns the JSON of one property of the run, after checking the run's exit code.
nlohmann::json property_in(const Cases& cases, const std::string& run, int code,
                           const std::string& property) {
    cases.expect("run " + run + " --json r.json", code, {});
    const auto all = nlohmann::json::parse(cases.read("r.json")).at("properties");
    return *std::ranges::find_if(all,
                                 [&](const auto& one) { return one.at("property") == property; });
}

std::string known_entry(const std::string& fingerprint, const std::string& expires) {
    return "['" + fingerprint + "']\nlink = 'x'\nowner = 'y'\nexpires = " + expires + "\n";
}

TEST_CASE("excuses: a property that does not apply is not judged, and the report says why") {
    const Cases cases;
    const auto leaves_out = [&](const std::string& sets, const std::string& property,
                                const std::string& why) {
        const std::string run = "calm --set run.faults_for=10s " + sets;
        cases.expect("run --verbose " + run, 0, {why});
        const nlohmann::json report = property_in(cases, run, 0, property);
        CHECK(report.at("checks") == 0);
        CHECK(report.value("not_judged", "").contains(why));
    };
    const std::string node = "--set service=lockstepd ";
    leaves_out("--set service=etcd", "RAFT-3", "does not report");
    leaves_out("--set service=postgres --set cluster.servers=1", "LOCK-3", "have no lease");
    leaves_out("--set service_settings.pre_vote=false", "AVAIL-2", "without pre-votes");
    leaves_out(node + "--set service_settings.name_bytes=4000", "COST-3", "fills up with names");
    leaves_out(node + "--set network.tail=1s --set network.tail_chance=5%", "WAKE-2", "a crowd");
    cases.write("s.toml", "service = 'postgres'");
    cases.gate("s.toml", 0, {"LOCK-3 does not apply"});
}

TEST_CASE("excuses: audits run until the cluster is lost") {
    const Cases cases;
    for (const char* property : {"AUDIT-1", "HTTP-1"})
        CHECK(property_in(cases, "lockstepd-restore", 0, property).at("verdict") == "held");
    // Before the loss, a server with a lower --lease-max rightly refuses the crowd's acquire.
    cases.expect("run lockstepd-crowds --seed 4 --set service_settings.lost_at=12s", 0, {});
}

TEST_CASE("excuses: --verbose shows the violations of a property that does not apply") {
    const Cases cases;
    const std::string run = "run calm --set service=postgres --set cluster.servers=1";
    cases.expect(run + " --verbose", 0, {"LIVE-1/no-leader"});
    cases.expect(run, 0, {"!LIVE-1/no-leader"});
}

TEST_CASE("excuses: a missed limit under tight settings is inconclusive, and keeps its evidence") {
    const Cases cases;
    const auto is_in_doubt = [&](const std::string& run, const std::string& property,
                                 const std::string& row) {
        const nlohmann::json report = property_in(cases, run, 4, property);
        CHECK(report.value("excused_by", "") == row);
        CHECK(report.value("inconclusive", false));
        CHECK(!report.value("evidence", "").empty());
    };
    const auto file = [&](const std::string& text) { return cases.write("s.toml", text); };
    is_in_doubt("nobody-leads.toml", "LIVE-1", "alike-timeouts");
    is_in_doubt("stuck-and-excused.toml", "LIVE-2", "late-heartbeats");
    is_in_doubt(file(R"(service = "postgres"
        network = { delay = "10ms..300ms", connection_timeout = "20ms", loss = "2%" })"),
                "LIVE-4", "short-connections");
    const std::string wrapper = "service = 'lockstepd'\nservice_settings.client = 'wrapper'\n";
    is_in_doubt(file(wrapper + "service_settings.name_bytes = 4"), "LIVE-4", "no-room-for-names");
    const std::string hasty = wrapper + "workload.wait_max = '0s'\n";
    is_in_doubt(file(hasty + "network.delay = '45ms'\nlease.ttl = '1s'"), "AVAIL-1", "short-lease");
    is_in_doubt(file(hasty + "network.delay = '250ms..300ms'") + " --seed 3", "AVAIL-1",
                "slow-forwarding");
    is_in_doubt(file(R"(service = "lockstepd"
        service_settings.client = "library"
        run.faults_for = "20s"
        network.delay = "1ms..200ms"
        disk.sync = "1ms..300ms"
        lease = { renew_every = "5ms", drift_bound = "30%" }
        workload.hold = "3s"
        cluster.clients = 10)"),
                "WAKE-2", "slow-notices");
}

TEST_CASE("excuses: tight settings cover no user's limit, no expectation, and no other settings") {
    const Cases cases;
    cases.expect("run stuck-and-excused.toml --set network.delay=10ms..20ms", 1, {"LIVE-2"});
    cases.expect("run stuck-and-excused.toml --set service_settings.finds_own_node=true", 0, {});
    cases.expect("run stuck-and-excused.toml --set run.slack=900ms", 1, {"LIVE-2"});
    cases.expect("run nobody-leads.toml --set workload.served_within=10s", 1, {"LIVE-5"});
    cases.write("s.toml", cases.read("stuck-and-excused.toml") +
                              "[[expect]]\nviolated = 'LIVE-2'\n[[expect]]\nviolated = 'LIVE-4'");
    CHECK(property_in(cases, "s.toml", 0, "LIVE-2").at("verdict") == "violated");
}

TEST_CASE("excuses: a gate with a doubt passes only while known.toml accepts each fingerprint") {
    const Cases cases;
    const std::string gate = "stuck-and-excused.toml";
    cases.gate(gate, 4, {"LIVE-2/grant-not-told", "Raise raft.election_timeout_min", "known.toml"});
    cases.expect("explore " + gate + " --seeds 2", 4, {"LIVE-2/grant-not-told"});
    const std::string first = known_entry("LIVE-2/grant-not-told", "2999-01-01");
    cases.write("known.toml", first);
    cases.gate(gate, 4, {"LIVE-4/lock-never-granted was violated in"});
    cases.write("known.toml", first + known_entry("LIVE-4/lock-never-granted", "2020-01-01"));
    cases.gate(gate, 4, {});
    cases.write("known.toml", first + known_entry("LIVE-4/lock-never-granted", "2999-01-01"));
    cases.gate(gate, 0, {"known", "LIVE-2/grant-not-told was violated under settings"});
}

TEST_CASE("excuses: no command passes a violation that is in doubt") {
    const Cases cases;
    const std::string stuck = " stuck-and-excused.toml ";
    cases.expect("explore" + stuck + "--seeds 2 --shard 1/2", 4, {"!all as expected"});
    cases.expect("lease" + stuck + "--lease 10s --seeds 2", 4, {"a time limit was missed"});
    cases.expect(
        "compare raft --faults no-faults --seeds 6 --set cluster.timer_resolution=100ms "
        "--set raft.election_timeout_min=300ms --set raft.election_timeout_max=360ms",
        4, {"may be too tight"});
    cases.expect("shrink" + stuck + "--seed 1 --for 1s", 0, {"LIVE-"});

    // With quick heartbeats, the same stall is a failure. Slower ones must not look like a repair.
    cases.gate(stuck + "--set raft.heartbeat=20ms --out found", 1, {});
    const std::string repro = "found/stuck-and-excused-LIVE-2-1.toml";
    cases.expect("replay " + repro + " --set raft.heartbeat=100ms", 4,
                 {"too tight", "!prevents it"});
    cases.expect("confirm " + repro + " --set raft.heartbeat=100ms --seeds 2", 4, {"!PASSED"});

    std::filesystem::create_directory(std::filesystem::path(cases.path()) / "kept");
    cases.write("kept/doubt.toml",
                with_matches_replaced(cases.read(repro), "heartbeat = .*", "heartbeat = '100ms'"));
    cases.expect("accept kept/doubt.toml --to other", 2, {"inconclusive"});
    cases.gate("calm --regressions kept", 4, {"kept/doubt.toml", "known.toml"});
    cases.write("known.toml", known_entry("LIVE-2/grant-not-told", "2999-01-01") +
                                  known_entry("LIVE-4/lock-never-granted", "2999-01-01"));
    cases.gate("calm --regressions kept", 0, {});
}

TEST_CASE("verdicts: a wait goes on while a full queue refuses its worker") {
    const Cases cases;
    cases.expect("run queue-is-full.toml", 1, {"LIVE-5"});
    cases.expect("run queue-is-full.toml --set workload.hold=5s", 0, {});
    // A long rest after a single refusal is the worker's own choice.
    cases.expect("run queue-is-full.toml --set workload.hold=1s --set workload.think=40s..80s", 0,
                 {});
}

TEST_CASE("excuses: nothing passes in which nobody got a lock") {
    const Cases cases;
    cases.gate("nobody-leads.toml", 4, {"no worker ever got the lock"});
    cases.expect("explore nobody-leads.toml --seeds 2", 4, {});
    cases.expect("lease nobody-leads.toml --lease 5s,10s --seeds 2", 4, {});
}

TEST_CASE("excuses: a restore excuses what follows it, and breaks neither promise") {
    const Cases cases;
    const nlohmann::json terms = property_in(cases, "restore.toml", 0, "RAFT-4");
    CHECK(terms.value("excused_by", "") == "restore");
    CHECK(terms.at("at_ns") >= 70'000'000'000);
    for (const char* property : {"LOCK-1", "GRANT-1"})
        CHECK(property_in(cases, "restore.toml", 0, property).at("verdict") == "held");
    // This limit is missed long before the restore.
    cases.expect("run restore.toml --set run.slack=1ms", 1, {"AVAIL-1"});
}

TEST_CASE("verdicts: a new server may catch up with a restored log") {
    Cases().expect("run spare-after-restore.toml --seed 2661", 0, {});
}

TEST_CASE("excuses: the gate's first line names a promise that every run has excused") {
    Cases().gate("drift.toml", 0, {"but no run could test \"no lost grant\""});
}

TEST_CASE("verdicts: a wait goes on while its client opens a new session") {
    const Cases cases;
    cases.gate("waiter-cut-off.toml", 1, {"LIVE-5"});
    for (const std::string sets :
         {"--seed 2", "--set service=lockstepd", "--set service=etcd", "--set cluster.shards=2"})
        cases.expect("run waiter-cut-off.toml " + sets, 1, {"LIVE-5"});
    cases.expect("run waiter-cut-off.toml --set 'fault[1].for=20s'", 0, {});
    // The wait starts again after the client's own pause, and ends with its crash.
    for (const std::string kind : {"pause", "crash-kill"}) {
        cases.write("s.toml", "workload.served_within = '30s'\nfault = [{ kind = '" + kind +
                                  "', aim = 'next-waiter', at = '10s', for = '5m' }]");
        cases.expect("run s.toml", 0, {});
    }
    // A worker that rests after it has lost its session does not wait.
    cases.expect(
        "explore waiter-cut-off.toml --seeds 5 --set 'fault[1].for=20s' "
        "--set workload.think=40s --set workload.hold=5s --set 'fault[1].aim=next-waiter' "
        "--set 'fault[1].may_be_harmless=true'",
        0, {});
}

TEST_CASE("verdicts: a lock that is dropped by design is a lost grant, also before a renewal") {
    const Cases cases;
    for (const std::string at : {"3s", "14s"})
        cases.gate("evicted.toml --set 'fault[1].at=" + at + "'", 1,
                   {"broken     no lost grant", "because its agent failed the health check"});
    cases.gate(
        "evicted.toml --set service_settings.agent_fails_too=false --set "
        "'fault[1].may_be_harmless=true'",
        0, {"no lost grant"});
}

TEST_CASE("verdicts: an answer belongs to the copy of a renewal that it answers") {
    Cases().gate("renewal-copies.toml --set marks.required=no-work-done", 0, {"!broken"});
}

TEST_CASE("verdicts: no line says that late writes are refused if one was accepted") {
    const Cases cases;
    const std::string refused = "late writes are refused";
    cases.expect("run fencing-writes-only --story", 0, {"ACCEPTS", "!" + refused});
    cases.expect("explore fencing-writes-only --seeds 10", 0, {"!" + refused});
    cases.gate("fencing-writes-only --verbose", 0, {"!" + refused, "!writes refused"});
    cases.expect("explore pause-past-lease --seeds 10", 0, {refused});
}

}  // namespace
}  // namespace lockstep::test::true_verdicts
