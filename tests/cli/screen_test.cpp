// What a reader sees first, with the default options.
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"

#include <cstddef>
#include <sstream>
#include <string>

namespace lockstep::test::program {
namespace {

TEST_CASE("screen: each answer fits on about one screen") {
    const Folder folder;
    for (const std::string command : first_or_all(
             4,
             {"run fencing-none --seed 7", "run pause-past-lease", "run chaos --seed 1",
              "gate chaos --corpus 1 --seeds 4", "explore calm chaos fencing-none --seeds 5",
              "shrink fencing-none --out r.toml", "replay r.toml", "pinpoint r.toml --runs 5"})) {
        const std::string out = folder.lockstep_says(command).out;
        INFO(command << "\n" << out);
        CHECK(lines_in(out) <= 32);
        std::istringstream lines(out);
        for (std::string line; std::getline(lines, line);) CHECK(line.size() <= 320);
    }
}

TEST_CASE("screen: a failing run begins with its explanation") {
    const std::string out = lockstep_says("run fencing-none --seed 7").out;
    CHECK(lines_in(out.substr(0, out.find("update is lost"))) <= 5);
    CHECK(out.contains("  shrink     "));
}

TEST_CASE("screen: a story ends at its point, and names no trigger or role") {
    const Answer answer = lockstep_says("run pause-past-lease");
    CHECK(says(answer, "pause of worker-a for 15 s, between its check and its write\n"));
    CHECK(says(answer, "late write: token 6 is below 14\n\n"));
    CHECK_FALSE(says(answer, "before-write"));
    CHECK(says(lockstep_says("run pause-past-lease --story"), "the quiet period begins"));
    const std::string cut = std::string(places::source_dir) + "/examples/cut-off-holder.toml";
    CHECK(says(lockstep_says("run " + cut), "cut between worker-b and servers for 20 s\n"));
}

TEST_CASE("screen: a green gate says what it tested, and what weakens that") {
    const Folder folder;
    folder.lockstep_says("shrink fencing-none --out r.toml");
    folder.lockstep_says("accept r.toml");
    const Answer gate = folder.lockstep_says("gate -v pause-past-lease --corpus 2 --seeds 0");
    INFO(gate.out);
    CHECK(gate.code == 0);
    for (const char* text :
         {"Lockstep's own lock service (not your code)", "2 pauses",
          "1 of 1 passed, including 1 whose scenario must keep showing a failure",
          "held       mutual exclusion under fencing", "not checked  "})
        CHECK(says(gate, text));
    const Answer unfenced = folder.lockstep_says("gate fencing-none --corpus 2 --seeds 0");
    CHECK(says(unfenced, "on purpose in fencing-none"));
    CHECK(says(unfenced, "not exercised\n             mutual exclusion under fencing"));
    CHECK_FALSE(says(unfenced, "never two holders"));
}

TEST_CASE("screen: a regression that fails on purpose hides no other one") {
    const Folder folder;
    folder.lockstep_says("shrink fencing-none --out a.toml");
    const std::string cut = std::string(places::source_dir) + "/examples/cut-off-holder.toml";
    folder.lockstep_says("shrink " + cut + " --set resource.fencing=none --out b.toml");
    folder.lockstep_says("accept a.toml");
    folder.write("scenarios/regressions/b.toml", folder.read("b.toml"));
    const Answer gate = folder.lockstep_says("gate -v calm --corpus 1 --seeds 0");
    INFO(gate.out);
    CHECK(gate.code == 1);
    CHECK(says(gate, "1 of 2 passed, including 1 whose"));
}

TEST_CASE("screen: the count of a promise says which runs it counts") {
    CHECK(says(Folder().lockstep_says("explore chaos --seeds 10 --verbose"),
               " with a leader that loses its majority)"));
}

TEST_CASE("screen: a promise of one service is not credited to another") {
    const Folder folder;
    const Answer answer = folder.lockstep_says("explore calm redis-calm --seeds 2 --out r");
    CHECK(says(answer, "Lockstep's own lock service and a model of redis"));
    CHECK(says(answer, "mutual exclusion under fencing (in calm)"));

    folder.write("mine.toml", folder.lockstep_says("show redis-calm").out);
    folder.lockstep_says("explore mine.toml --seeds 1 --out m");
    CHECK(says(folder.lockstep_says("merge m"), "a model of redis"));
    folder.write("mine.toml", "service = 'raft'\n");
    CHECK_FALSE(says(folder.lockstep_says("merge m"), "own lock service"));
}

TEST_CASE("screen: a promise that a broken assumption leaves inconclusive is named") {
    const Folder folder;
    for (const char* command : {"run disks-that-lie", "explore disks-that-lie --seeds 1"}) {
        const Answer answer = folder.lockstep_says(command);
        CHECK(says(answer, "24 more properties inconclusive, including \"no lost grant\""));
        CHECK(says(answer, " held; 17 were not exercised"));
    }
    CHECK_FALSE(says(lockstep_says("run calm"), "inconclusive"));
}

TEST_CASE("screen: a story keeps its faults, and has plain words for them") {
    CHECK(says(lockstep_says("run disks-that-lie"), "disk of n1 lying"));
    CHECK(says(lockstep_says("run zone-loss"), "  FAULT  "));
    for (const char* name : {"disk-honest", "fault[1]"})
        CHECK_FALSE(says(lockstep_says("run disks-that-lie"), name));
}

TEST_CASE("screen: only a run that nobody disturbs has no faults") {
    for (const std::string layer : first_or_all(1, {"raft", "server", "node", "client"}))
        CHECK(says(lockstep_says("run adversary-" + layer), "faults     the adversary's moves"));
    CHECK(says(lockstep_says("run replace-every-server"), "the operator's actions"));
    CHECK(says(lockstep_says("run calm"), "faults     none\n"));
}

TEST_CASE("screen: a history that fails gets a next step") {
    const std::string file =
        std::string(places::source_dir) + "/tests/extras/history/cases/late-write.jsonl";
    CHECK(says(lockstep_says("check " + file), "add --html"));
}

TEST_CASE("screen: compare needs no service") {
    const std::string faults = few_or_all("crashed-holder", "paused-holder");
    CHECK(lockstep_says("compare --seeds 1 --faults " + faults).code == 0);
}

TEST_CASE("screen: a help begins with examples, and then the options that they use") {
    for (const std::string command : {"gate", "run", "explore", "lease", "live", "check"}) {
        const std::string help = lockstep_says(command + " --help").out;
        INFO(help);
        CHECK(lines_in(help.substr(0, help.find("\nExamples:\n"))) == 1);
        const std::size_t main = help.find("\nMain options:\n");
        REQUIRE(main != std::string::npos);
        CHECK(lines_in(help.substr(main, help.find("\nMore options:\n") - main)) <= 12);
    }
}

}  // namespace
}  // namespace lockstep::test::program
