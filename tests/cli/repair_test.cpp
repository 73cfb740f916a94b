// From a repro to its cause and its repair.
#include "tests/cli/program.hpp"
#include "tests/support/effort.hpp"

#include <sstream>
#include <string>

namespace lockstep::test::program {
namespace {

/// Version 0.2.0 wrote it, with seed 33.
std::string power_loss() {
    return std::string(places::source_dir) + "/tests/repro/files/redis-power-loss-0.2.0.toml";
}

constexpr const char* sync_always = " --set service_settings.appendfsync=always";

void answers(const Answer& answer, int code, std::initializer_list<const char*> texts) {
    INFO(answer.out);
    CHECK(answer.code == code);
    for (const char* text : texts) {
        INFO(text);
        CHECK(says(answer, text));
    }
}

}  // namespace

TEST_CASE("repair: the power loss of Redis is the decisive step, and the server forgot the lock") {
    const Folder folder;
    for (const char* command : {"replay ", "run "})
        answers(folder.lockstep_says(command + power_loss()), 1,
                {"loses power and is down for 0.001 s, until 11.001  <- decisive", "restarts, and",
                 "a server that forgot a lock when it restarted"});
    answers(folder.lockstep_says("replay " + power_loss()), 1, {"the same as in the repro"});
    answers(folder.lockstep_says("shrink --out r.toml " + power_loss()), 0,
            {"seed 33  BELIEF-1", "loses power", "(the failure needs each fault and process)"});
    const std::string text = folder.read("r.toml");
    CHECK(text.find("forgot a lock") < text.find("name = "));
    CHECK(lines_in(text) < 70);
}

TEST_CASE("repair: a deposed leader that restarts does not turn a power loss into a failover",
          "[long]") {
    const Folder folder;
    const Answer answer =
        folder.lockstep_says("shrink " + std::string(places::source_dir) +
                             "/tests/repro/files/redis-deposed-leader-0.8.0.toml");
    answers(answer, 0, {"(server-restart)", "forgot a lock when it restarted"});
}

TEST_CASE("repair: an old repro fails again, even if its release named another cause") {
    const Folder folder;
    REQUIRE(shell("sed s,/server-restart,/failover, " + power_loss() + " > " + folder.path() +
                  "/r.toml")
                .code == 0);
    answers(folder.lockstep_says("replay r.toml"), 1, {"FAILS AGAIN"});
}

TEST_CASE("repair: two leaders of Redis are named as the cause", "[long]") {
    const Folder folder;
    answers(folder.lockstep_says("shrink redis-failover-trouble --seed 321 --property BELIEF-1 "
                                 "--set service_settings.appendfsync=everysec "
                                 "--set service_settings.wait_for_replicas=1"),
            0, {"(failover)", "two leaders that each granted the lock"});
}

TEST_CASE("repair: a setting that only delays the failure is no repair") {
    const Folder folder;
    REQUIRE(folder.lockstep_says("shrink fencing-none --out r.toml").code == 0);
    answers(folder.lockstep_says("replay r.toml --set workload.think=4s"), 1,
            {"does not prevent it"});
}

TEST_CASE("repair: a repro runs with its own seed, unless the command line has another") {
    const Folder folder;
    folder.write("lockstep.toml", "seed = 7\n");
    answers(folder.lockstep_says("run " + power_loss()), 1, {"  seed 33\n", "--seed 33"});
    answers(folder.lockstep_says("pinpoint --points 2 --runs 1 " + power_loss()), 0, {"seed 33"});
    CHECK(says(folder.lockstep_says("run --seed 1 " + power_loss()), "  seed 1\n"));
    CHECK(says(folder.lockstep_says("run calm --until 1s"), "  seed 7\n"));
}

TEST_CASE("repair: replay says whether a setting prevents the failure") {
    const Folder folder;
    REQUIRE(folder.lockstep_says("shrink --out r.toml " + power_loss()).code == 0);
    const std::string before = folder.read("r.toml");
    const auto replay = [&](const std::string& sets) {
        return folder.lockstep_says("replay r.toml " + sets);
    };
    answers(replay(sync_always), 0,
            {"HELD", "this repro holds", "says nothing about the original scenario",
             "confirm r.toml --set service_settings.appendfsync=always"});
    answers(replay("--set run.slack=2s"), 1, {"FAILS AGAIN", "does not prevent it"});
    answers(replay("--set lease.ttl=3s"), 1, {"changes nothing"});
    // A lock that nobody gets never has two holders.
    answers(replay("--set service_settings.wait_for_replicas=3"), 3, {"no client got the lock"});
    answers(replay("--set lease.tll=3s"), 2, {"did you mean lease.ttl?"});
    answers(replay("--set resource.fencing=fenced"), 2, {"has no fencing tokens"});
    answers(replay("--set repro.version=9"), 2, {"only records the failure"});
    CHECK(folder.read("r.toml") == before);
    // The settings of other commands are no repair.
    folder.write("lockstep.toml", "set = ['service_settings.appendfsync=always']\n");
    answers(replay(""), 1, {"FAILS AGAIN"});
}

TEST_CASE("repair: confirm tries a setting with other seeds") {
    const std::string seeds = few_or_all("2", "20");
    const std::string confirm =
        "confirm --no-config --jobs 1 --seeds " + seeds + " " + power_loss();
    answers(lockstep_says(confirm), 1, {"seed 33 fails for this reason"});
    answers(lockstep_says(confirm + sync_always), 0,
            {"tried:  --set service_settings.appendfsync=always", "seed 33 does not fail\n",
             few_or_all("0 of 2 other seeds", "0 of 20 other seeds")});
    answers(lockstep_says(confirm + " --set service_settings.wait_for_replicas=3"), 3,
            {"no client got the lock"});
}

TEST_CASE("repair: the story of a row speaks of versions, not of tokens") {
    const Folder folder;
    folder.write("row.toml",
                 "service = 'none'\nresource.kind = 'row'\nworkload.hold = '15s..25s'\n");
    const Answer answer = folder.lockstep_says("run row.toml");
    answers(
        answer, 0,
        {"accepts worker-b's write: version", "refuses worker-a's write: the version has changed"});
    for (const char* word : {", token ", "late write", "old copy", "ACCEPTS"})
        CHECK_FALSE(says(answer, word));
}

TEST_CASE("repair: the repros of compare replay, and its tables fit 120 columns", "[long]") {
    const Folder folder;
    const Answer answer = folder.lockstep_says(
        "compare consul --seeds 1 --jobs 1 --shrink-for 100ms --html a.html --faults "
        "paused-holder,paused-worker,frozen-holder,holder-cut-off,clock-rates,clock-steps,"
        "frequent-elections,no-faults,server-killed,power-lost");
    INFO(answer.out);
    std::istringstream tables(answer.out.substr(0, answer.out.find("\nconsul  ")));
    for (std::string line; std::getline(tables, line);) CHECK(line.size() <= 120);
    CHECK(folder.read("a.html").contains("<td class=\"stuck\">"));
    answers(folder.lockstep_says("replay a-stories/consul-paused-holder.toml"), 1,
            {"FAILS AGAIN", "the same as in the repro"});
}

}  // namespace lockstep::test::program
