// Starts the program of tests/planted/own_worker.cpp.
#include "tests/cli/program.hpp"

#include <string>

namespace lockstep::test::program {
namespace {

class Bank : public Folder {
public:
    /// `before` stands before the program. Returns the output.
    std::string expect(int code, const std::string& before, const std::string& arguments,
                       const std::string& phrase) const {
        const Answer answer = shell("cd " + path() + " && " + before + " " + places::build_dir +
                                    "/tests/own_worker " + arguments);
        INFO(before << " own_worker " << arguments << "\n" << answer.out);
        CHECK(answer.code == code);
        CHECK(says(answer, phrase));
        return answer.out;
    }
};

}  // namespace

TEST_CASE("commands: the printed line repeats a test's failure", "[long]") {
    const Bank bank;
    const std::string report = bank.expect(1, "", "", "\nLOCKSTEP_SEED=");
    const std::string line = report.substr(report.rfind("LOCKSTEP_SEED="));
    CHECK(says(shell(line), report));
    CHECK(shell("REPAIRED=1 " + line).code == 0);
    bank.expect(1, "LOCKSTEP_SEED=x", "", "expected a whole number");
}

TEST_CASE("commands: a failing property writes one repro, and its command fails again") {
    const std::string how = GENERATE("built-in", "run", "explore");
    const Bank bank;
    const std::string drawn = "DRAWN=" + how + " ";
    const std::string report = bank.expect(1, drawn + "RC_PARAMS=seed=1", "", "\nLOCKSTEP_REPRO=");
    CHECK(!report.contains("FAIL calm seed"));
    CHECK(shell("ls " + bank.path() + "/.lockstep/repros | wc -l").out == "1\n");
    const std::size_t begin = report.rfind("LOCKSTEP_REPRO=");
    const std::string line = report.substr(begin, report.find('\n', begin) - begin);
    const std::string one_case = drawn + "RC_PARAMS='seed=2 max_success=1' ";
    const Answer again = shell(one_case + line);
    INFO(again.out);
    CHECK(again.code == 1);
    CHECK(says(again, "FENCE-2"));
    CHECK(says(again, line));
    if (how != "built-in") CHECK(shell("REPAIRED=1 " + one_case + line).code == 0);
    bank.expect(1, drawn + "LOCKSTEP_REPRO=missing.toml", "", "INVALID: LOCKSTEP_REPRO");
}

TEST_CASE("commands: the gate names what held, and what the matcher leaves out") {
    const Bank bank;
    const std::string gate = "gate --corpus 4 --seeds 0 --twice 0";
    const Answer two{0, bank.expect(0, "REPAIRED=1 TWO_PROMISES=1", gate,
                                    "held       mutual exclusion under fencing   in 4 runs")};
    CHECK(says(two, "no lost grant                    in 4 runs"));
    CHECK(says(two, "not exercised\n             no lost update                   the matcher"));
    const Answer updates{0, bank.expect(0, "REPAIRED=1 ONLY=FENCE-2", gate,
                                        "held       no lost update                   in 4 runs")};
    CHECK(
        says(updates, "not exercised\n             mutual exclusion under fencing   the matcher"));
    CHECK(says(updates, "no lost grant                    the matcher"));
    CHECK_FALSE(says({0, bank.expect(0, "REPAIRED=1", gate, "PASSED")}, "not exercised"));
}

TEST_CASE("commands: a call that is not judged makes the runs inconclusive") {
    const Bank bank;
    for (const char* command :
         {"gate --corpus 4 --seeds 0 --twice 0", "explore --seeds 4 --no-out"}) {
        bank.expect(4, "REPAIRED=1 HARMLESS=other", command,
                    "mutual exclusion is inconclusive: calls after a failed acquire");
        bank.expect(0, "REPAIRED=1 HARMLESS=busy", command, "mutual exclusion");
    }
    bank.expect(4, "REPAIRED=1 HARMLESS=other", "explore --seeds 4 --no-out --json -",
                R"("kind": "unjudged")");
}

TEST_CASE("commands: a broken promise of the service does not hide one of the worker") {
    const std::string report = Bank().expect(
        1, "OWN_SERVICE=1",
        "run calm --set service=post --set cluster.servers=1 --set service_settings.twice=true",
        "OWN-1/one-holder-v2");
    CHECK(report.contains("OWN-1/never-wakes"));
}

TEST_CASE("commands: lease compares leases with the program's worker") {
    const Bank bank;
    const std::string sweep = "lease four-faults --lease 2s,60s --seeds 6";
    bank.expect(0, "REPAIRED=1", sweep, "on your worker bank");
    bank.expect(1, "", sweep, "BROKEN");
    bank.expect(0, "REPAIRED=1", "lease bank --lease 10s --seeds 3", "  held\n");
}

TEST_CASE("commands: a program's worker has no time without work") {
    const Bank bank;
    bank.expect(0, "REPAIRED=1", "lease bank --lease 10s --seeds 1 --json -",
                "\"longest_without_work_s\":null");
    bank.expect(2, "", "run calm --set workload.work_within=5s", "work_within: leave it out");
}

TEST_CASE("commands: explore and gate test the program's worker and its promises", "[long]") {
    const Bank bank;
    bank.expect(1, "", "explore --seeds 50 --no-shrink --no-out", "FENCE-2");
    bank.expect(0, "REPAIRED=1", "explore --seeds 30 --no-out", "bank");
    bank.expect(4, "REPAIRED=1 UNREACHABLE=1", "explore --seeds 30 --no-out", "promise-goal");
    bank.expect(1, "", "gate --budget 20s", "FENCE-");
    bank.expect(0, "REPAIRED=1", "gate --seeds 5", "passed");
    bank.expect(0, "ONLY=GRANT-1", "gate --seeds 5", "passed");
    bank.expect(1, "ONLY=FENCE-2", "gate --seeds 5", "FENCE-2");
    bank.expect(4, "ONLY=typo", "gate --seeds 5", "promise-typo");
    bank.expect(4, "REPAIRED=1 UNREACHABLE=1", "gate --seeds 5", "promise-goal");
}

TEST_CASE("commands: a repro names its worker, and another program refuses it") {
    const Bank bank;
    bank.expect(0, "", "shrink pause-past-lease --seed 1 --out r.toml", "no fencing token");
    CHECK(bank.read("r.toml").contains("worker = \"bank\""));
    bank.expect(1, "", "replay r.toml", "FAILS AGAIN");
    bank.expect(0, "REPAIRED=1", "run r.toml", "as expected");
    bank.expect(0, "REPAIRED=1", "run calm --set cluster.clients=5", "as expected");
    refuses("replay " + bank.path() + "/r.toml", "add_workload(\"bank\"");
    refuses("run calm --break soon", "expected `decisive`, `violation`");
    refuses("run calm --break 1s", "no debugger");
}

TEST_CASE("commands: gdb stops at the violation or at a time, and shows the workers", "[long]") {
    if (!says(shell("gdb -batch -ex run true"), "exited normally"))
        return skipped("no working gdb");
    const std::string gdb = std::string("gdb -batch -x ") + places::source_dir +
                            "/script/gdb/lockstep.py -ex run -ex lockstep-fibers --args";
    const Bank bank;
    const std::string stop = bank.expect(0, "LOCKSTEP_BREAK=violation " + gdb, "", "SIGTRAP");
    // Not every compiler installs the printers that gdb needs for the first form.
    CHECK(
        (stop.contains("balance = std::optional") || stop.contains("balance = {<std::_Optional")));
    bank.expect(0, gdb, "run pause-past-lease --break violation", "time: the store accepted");
    bank.expect(0, gdb, "run pause-past-lease --break decisive", "time: the decisive step");
    bank.expect(0, gdb, "run calm --break 5s", "stopped at 5.0");
}

}  // namespace lockstep::test::program
