// `lockstep live` with real servers. Each test is skipped if the server is not installed.
#include "extras/real/live/own/score.hpp"
#include "extras/real/live/real/network.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <chrono>
#include <cstdlib>
#include <string>
#include <thread>

namespace lockstep::test::program {
namespace {

/// True if the server is installed, and this program has a client for it.
bool can_test(const std::string& service) {
    const Answer answer =
        lockstep_says("live " + service + " --faults none --run-for 1ms --history /dev/null");
    const bool missing = says(answer, "is not installed") || says(answer, "was built without");
    if (missing) skipped(answer.out);
    return !missing;
}

}  // namespace

TEST_CASE("live: a client that was cut off or paused writes too late, unless it is careful",
          "[long]") {
    if (!can_test("redis")) return;
    const Folder folder;
    const std::string test = "live redis --aim holder --fault-for 2s --ttl 1s --run-for 3s";
    const Answer late =
        folder.lockstep_says(test + (real::live::why_no_networks().empty() ? " --faults cut" : ""));
    INFO(late.out);
    CHECK(late.code == 1);
    CHECK(late.out.contains("wrote after its lease was over"));
    CHECK(late.out.contains("FENCE-2"));
    CHECK(!late.out.contains("; none overwrote"));
    const Answer careful = folder.lockstep_says(test + " --careful");
    INFO(careful.out);
    CHECK(careful.code == 0);
    CHECK(careful.out.contains("; none overwrote"));
}

TEST_CASE("live: etcd serves clients, and goes on while its leader is paused", "[long]") {
    if (!can_test("etcd")) return;
    const Folder folder;
    const Answer answer = folder.lockstep_says("live etcd --careful --run-for 5s --fault-for 2s");
    INFO(answer.out);
    CHECK(says(answer, "etcd 3."));
    CHECK(answer.out.contains("was paused, and went on at"));
    CHECK(answer.out.contains("; none overwrote"));
}

TEST_CASE("live: a client that is cut off from ZooKeeper loses its lock in time", "[long]") {
    if (!can_test("zookeeper")) return;
    const Folder folder;
    const Answer answer =
        folder.lockstep_says("live zookeeper --careful --faults cut --aim holder --run-for 3s");
    if (says(answer, "does not allow")) return;  // no network namespaces here
    INFO(answer.out);
    CHECK(answer.code == 0);
    CHECK(answer.out.contains("was cut off, and connected again at"));
    CHECK(answer.out.contains("; none overwrote"));
}

TEST_CASE("live: without checks, the store is to blame for a late write of a careful client",
          "[long]") {
    if (!can_test("redis")) return;
    const Folder folder;
    const Answer answer = folder.lockstep_says(
        "live redis --careful --fencing none --aim holder --fault-for 2s --ttl 1s --run-for 3s");
    INFO(answer.out);
    CHECK(answer.code == 1);
    CHECK(answer.out.contains("The store accepted a late write"));
}

TEST_CASE("live: the model, too, pauses a careful holder between its check and its write",
          "[long]") {
    if (!can_test("redis")) return;
    const Folder folder;
    const Answer answer = folder.lockstep_says(
        "live redis --careful --fencing none --aim holder --ttl 1s --run-for 3s --clients 2 "
        "--against-model");
    INFO(answer.out);
    CHECK(says(answer, "NoLostUpdate  violated in 1 of 1  in 100 of 100"));
}

TEST_CASE("live: a service that runs already is asked before it is written to", "[long]") {
    if (!can_test("redis")) return;
    const Folder folder;
    // Redis refuses a port that is in use. Then this server ends, and the next port is tried.
    const std::string server =
        "cd " + folder.path() +
        " && for port in 7801 7802 7803; do"
        "   redis-server --port $port --save '' > server.log & server=$!; sleep 0.3;"
        "   kill -0 $server 2> /dev/null && break;"
        " done; redis-cli -p $port set theirs 1 > /dev/null; ";
    const std::string test = std::string(places::program) +
                             " live redis --endpoints 127.0.0.1:$port --fault-for 2s --ttl 1s "
                             "--run-for 5s 2>&1; echo exit $?; ";
    const std::string end = "redis-cli -p $port keys '*'; kill $server; wait $server";
    const Answer refused = shell(server + test + end);
    INFO(refused.out);
    CHECK(refused.out.contains("this service is not empty (entries: 1)"));
    CHECK(refused.out.contains("exit 2"));
    const Answer denied =
        shell(server + "redis-cli -p $port acl setuser default -exists; " + test + end);
    CHECK(denied.out.contains("NOPERM"));
    for (const std::string password : {"right", "wrong"}) {
        folder.write("password", password + "\n");
        std::string commands = server + "redis-cli -p $port config set requirepass right; ";
        commands += std::string(test).insert(test.find(" 2>&1"), " --password-file password");
        CHECK(program::says(shell(commands + end), "is not empty") == (password == "right"));
    }
    const Answer done =
        shell(server + std::string(test).replace(test.find(" 2>&1"), 0, " --yes") + end);
    INFO(done.out);
    CHECK(done.out.contains("names that begin with lockstep-live"));
    CHECK(done.out.contains("Nothing went wrong"));
    CHECK(done.out.contains("exit 0"));
    CHECK(done.out.contains("theirs"));
}

TEST_CASE("live: nothing remains after kill -9", "[long]") {
    if (!can_test("redis")) return;
    const Folder folder;
    // The test's own temporary folder shows what the command leaves behind.
    const std::string start = "mkdir -p left && TMPDIR=$PWD/left exec timeout -s KILL ";
    for (const char* moment : {"0.05", "0.3", "1.5", "3"}) {
        INFO(moment);
        const std::string command = std::string(places::program) + " live redis --run-for 20s";
        (void)shell("cd " + folder.path() + " && (" + start + moment + " " + command + ")");
        // The brackets keep grep from finding this command.
        const std::string left = "cd " + folder.path() +
                                 " && find left -mindepth 1;"
                                 " grep -ls \"^TMPDIR=$PWD/[l]eft\" -z /proc/[0-9]*/environ; grep "
                                 "-ls left/[l]ockstep- /proc/[0-9]*/cmdline";
        Answer remains{};
        for (int i = 0; i < 50; ++i) {
            remains = shell(left);
            if (remains.out.empty()) break;
            std::this_thread::sleep_for(std::chrono::milliseconds(100));
        }
        CHECK(remains.out == "");
    }
}

TEST_CASE("live: a run that shows nothing does not count as good") {
    real::live::TestResult result;
    result.report.findings = history::Findings().finish();
    real::live::Score score;
    score.add(result);
    CHECK(score.worst() == "held in 1");
    result.inconclusive = "no client got the lock";
    score.add(result);
    CHECK(score.worst() == "inconclusive in 1 of 2");
}

TEST_CASE("live: what is missing is named") {
    refuses("live unheard-of", "expected etcd, redis, redis-failover or zookeeper");
    refuses("live mysql", "no client of its own for mysql");
    refuses("live postgres", "add --adapter COMMAND or --wrapper COMMAND");
    refuses("live etcd --faults fire", "--faults");
    refuses("live redis --server /no/such/server", "/no/such/server");
}

}  // namespace lockstep::test::program
