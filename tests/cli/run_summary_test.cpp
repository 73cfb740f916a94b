// The scenarios in questions/ each ask something that the plain output must answer.
#include "tests/cli/program.hpp"

#include <initializer_list>
#include <set>
#include <string>

namespace lockstep::test::program::run_summary {

std::string file_of(const std::string& question) {
    return std::string(places::test_dir) + "/cli/questions/" + question + ".toml";
}

void expect(const Answer& answer, int code, std::initializer_list<const char*> said,
            std::initializer_list<const char*> unsaid = {}) {
    INFO(answer.out);
    CHECK(answer.code == code);
    for (const char* text : said)
        if (!says(answer, text)) FAIL_CHECK("missing: " << text);
    for (const char* text : unsaid)
        if (says(answer, text)) FAIL_CHECK("unexpected: " << text);
}

Answer ask(const std::string& question, const std::string& options = "") {
    return lockstep_says("run " + file_of(question) + " " + options);
}

TEST_CASE("run-summary: do 500 waiters cause a herd") {
    expect(ask("herd500"), 0, {"no herd", "longest queue 499", "still waiting at the end"});
}

TEST_CASE("run-summary: what does the loss of a zone cost") {
    expect(ask("zones"), 0, {"a majority serves", "for a lock that nobody held"});
    for (const std::string seed : {"1", "2", "3", "4"})
        expect(ask("zones", "--set 'fault[1].aim=zone-of-leader' --seed " + seed), 0,
               {"is elected leader, term 2", "s without a leader that could commit (from 10."});
}

TEST_CASE("run-summary: the short story explains a late write and a slow failover") {
    const Answer answer = lockstep_says("run four-faults");
    INFO(answer.out);
    std::size_t place = 0;
    for (const char* step :
         {"sends its write", "by its clock, the lease expired", "REFUSES worker-b's late write",
          "fault over  cut between", "a failover from", "has survived the failover"}) {
        INFO(step);
        place = answer.out.find(step, place);
        REQUIRE(place != std::string::npos);
    }
    CHECK_FALSE(says(answer, "fault over  clock"));
}

TEST_CASE("run-summary: a failed run has the fingerprint that the gate accepts in known.toml") {
    const Folder folder;
    folder.write("mine.toml",
                 "resource = { fencing = 'none' }\n"
                 "fault = [{ kind = 'pause', aim = 'holder', at = '5s', for = '30s' }]\n");
    const std::string gate = "gate mine.toml --corpus 5 --seeds 0 --no-shrink";
    REQUIRE(folder.lockstep_says(gate).code == 1);
    std::set<std::string> fingerprints;
    for (const std::string seed : {"1", "2", "3", "4", "5"}) {
        const Answer answer = folder.lockstep_says("run mine.toml --seed " + seed);
        CHECK(says(answer, "\n  fingerprint ") == (answer.code == 1));
        for (const auto& line : every_match(answer.out, " ([A-Z]+-\\d+/[a-z-]+/[a-z-]+)\n"))
            fingerprints.insert(line[1]);
    }
    std::string known;
    for (const std::string& one : fingerprints)
        known += "['" + one + "']\nlink = 'x'\nowner = 'y'\nexpires = 2999-01-01\n";
    folder.write("known.toml", known);
    const Answer accepted = folder.lockstep_says(gate);
    INFO(known << accepted.out);
    CHECK(accepted.code == 0);
}

TEST_CASE("run-summary: a client that gives up at a disconnect has no expired lease") {
    const std::string scenario =
        std::string(places::test_dir) + "/scenarios/services/cases/zookeeper-disconnected.toml";
    expect(lockstep_says("run " + scenario + " --story --set workload.hold=70s"), 1,
           {"is disconnected", "learns that it no longer holds job"}, {"lease expired"});
    expect(lockstep_says("run holder-cut-from-service --story"), 0,
           {"by its clock, the lease expired"});
    expect(lockstep_says("explore " + scenario + " --seeds 1 --set workload.must_survive=false"), 0,
           {"1 holder was interrupted"});
}

TEST_CASE("run-summary: other shards do not hide the outage of one") {
    const std::string json = lockstep_says("run one-shard-stops --json -").out;
    const std::string key = R"("longest_ns":)";
    CHECK(std::stoll(json.substr(json.find(key) + key.size())) > 10'000'000'000);
}

TEST_CASE("run-summary: do leases start again on a new leader") {
    expect(ask("timers"), 0,
           {"after its crash, and 10.0", "s after the election", "no lease expires early",
            "waited up to 16."});
}

TEST_CASE("run-summary: does a minority grant nothing") {
    expect(ask("minority"), 0,
           {"a minority grants nothing", "cut between {n4, n5, worker-a} and {n1, n2, n3, ",
            "got no grant while cut off from 3 of 5 servers", "requests for a session"},
           {"!leader"});
}

TEST_CASE("run-summary: are 1000 workers served", "[long]") {
    expect(ask("fleet"), 0, {"a second;", " ms, p99 ", "longest queue"}, {"not granted"});
}

TEST_CASE("run-summary: a promise that was broken or never at risk is not named") {
    expect(lockstep_says("run calm --set cluster.clients=2"), 0,
           {"mutual exclusion", "no lost grant", "no lost update"},
           {"no herd", "a minority", "a majority serves", "late writes", "expires early"});
    expect(lockstep_says("run calm --set cluster.clients=1"), 0, {},
           {"mutual exclusion", "no lost update"});
    expect(lockstep_says("run calm --until 20s"), 3, {"p99"}, {"no lost grant"});
    expect(lockstep_says("run pause-past-lease --set resource.fencing=none"), 0, {"no lost grant"},
           {"mutual exclusion", "no lost update"});
}

TEST_CASE("run-summary: a scenario can demand that a property is exercised") {
    const Folder folder;
    folder.write("s.toml",
                 "run.faults_for = '5s'\nworkload.kind = 'herd'\n[[expect]]\nheld = 'WAKE-1'\n");
    const char* const doubt = "WAKE-1 is expected to hold, but it was not exercised";
    for (const std::string command :
         {"run s.toml", "explore s.toml --seeds 2 --no-out", "gate s.toml --seeds 2 --corpus 1"}) {
        expect(folder.lockstep_says(command), 4, {doubt});
        expect(folder.lockstep_says(command + " --set cluster.clients=4"), 0, {}, {doubt});
    }
    expect(folder.lockstep_says("run s.toml --json -"), 4, {doubt, R"("as_expected": false)"});
    expect(folder.lockstep_says("run s.toml --set 'expect[1].when=cluster.clients=4'"), 0, {});
    expect(folder.lockstep_says("run s.toml --set 'expect[1].held=WAKE-9'"), 2, {"expect[1].held"});
    for (const std::string shard : {"1/2", "2/2"})
        expect(folder.lockstep_says("explore s.toml --seeds 4 --out r --shard " + shard), 0, {});
    expect(folder.lockstep_says("merge r"), 4, {doubt});
}

TEST_CASE("run-summary: a property that was expected to hold fails and shrinks like any other") {
    const Folder folder;
    folder.write("s.toml",
                 "service = 'none'\nworkload.kind = 'herd'\n[[expect]]\nheld = 'FENCE-2'\n");
    expect(folder.lockstep_says("run s.toml"), 1, {}, {"expected to hold"});
    folder.lockstep_says("shrink s.toml --seed 1 --out r.toml");
    expect(folder.lockstep_says("replay r.toml"), 1, {"FENCE-2"});
}

TEST_CASE("run-summary: JSON keeps no promise of which one part could not be judged") {
    const Folder folder;
    const auto keeps_grants = [&](const std::string& rate) {
        folder.write(
            "s.toml",
            "workload.hold = '8s'\nfault = [{ kind = 'failover', at = '5s', for = '5s' },\n"
            "  { kind = 'clock-drift', aim = 'servers', for = '9s', rate = '" +
                rate + "' }]");
        return says(folder.lockstep_says("run s.toml --json -"), R"("promise": "no lost grant")");
    };
    CHECK(keeps_grants("0.5%"));
    CHECK_FALSE(keeps_grants("50%"));
}

TEST_CASE("run-summary: workers and shards give the same figures") {
    const Folder folder;
    const auto figures = [&](const std::string& command) {
        const std::string json = folder.lockstep_says(command + " --json -").out;
        const auto from = json.find(R"("kept")");
        REQUIRE(json.find("acquire_p99_ns", from) != std::string::npos);
        return json.substr(from, json.find(R"("doubts")", from) - from);
    };
    const std::string explore = "explore " + file_of("zones") + " --seeds 6 ";
    const std::string alone = figures(explore + "--jobs 1 --no-out");
    CHECK(figures(explore + "--jobs 3 --no-out") == alone);
    folder.lockstep_says(explore + "--out r --shard 2/2");
    folder.lockstep_says(explore + "--out r --shard 1/2");
    CHECK(figures("merge r") == alone);
}

TEST_CASE("run-summary: a printed command keeps the folder of a program outside PATH") {
    const Folder folder;
    std::filesystem::create_symlink(places::program, folder.path() + "/lockstep");
    expect(shell("cd " + folder.path() + " && PATH=/nowhere ./lockstep run calm"), 0,
           {"reproduce  ./lockstep run calm"});
}

}  // namespace lockstep::test::program::run_summary
