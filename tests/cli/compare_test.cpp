#include "tests/cli/program.hpp"

#include <filesystem>

namespace lockstep::test::program {

TEST_CASE("cli: compare prints a table, and a bad result is no failure") {
    const Answer answer =
        lockstep_says("compare redis --faults paused-holder,failover --seeds 2 --no-config");
    INFO(answer.out);
    CHECK(answer.code == 0);
    CHECK(says(answer, "loses updates from a pause of "));
    CHECK(says(answer, "With resource.kind=row: no lost updates in the 2 runs"));
    CHECK(says(answer, " run paused-holder --seed 1 --set service=redis --set cluster.servers=1"));
}

TEST_CASE("cli: compare writes a page with a story for each bad result") {
    const Folder folder;
    const Answer answer = folder.lockstep_says(
        "compare redis --faults paused-holder --seeds 1 --shrink-for 200ms --html a.html "
        "--markdown a.md --json a.json");
    INFO(answer.out);
    CHECK(answer.code == 0);
    CHECK(folder.read("a.html").contains("a-stories/redis-paused-holder.html"));
    CHECK(folder.read("a-stories/redis-paused-holder.html").size() > 10'000);
    const Answer again = folder.lockstep_says("run a-stories/redis-paused-holder.toml");
    CHECK(says(again, "FENCE-2"));
    CHECK(folder.read("a.html").contains("<td class=\"bad lost\">"));
    CHECK(folder.read("a.md").starts_with("# "));
    CHECK(folder.read("a.json").starts_with("{"));
}

TEST_CASE("cli: compare draws how many clients a release wakes") {
    const Folder folder;
    const Answer answer = folder.lockstep_says("compare consul --waiters 12,3 --plot a.svg");
    INFO(answer.out);
    CHECK(answer.code == 0);
    CHECK(says(answer, "\n        3      3 "));
    CHECK(says(answer, "\n       12     12 "));
    CHECK(folder.read("a.svg").contains(">consul and 1 more</text>"));
}

TEST_CASE("cli: compare refuses what it does not know") {
    refuses("compare redsi", "did you mean redis?");
    refuses("compare --faults nothing", "no scenario is called 'nothing'");
    refuses("compare redis --set lease.tll=5s", "lease.ttl");
    refuses("compare redis --html x --json x", "is also used for");
    refuses("compare --waiters 5 --faults no-faults", "leave out --faults");
    refuses("compare --waiters 0", "expected 1 to 5000");
    refuses("compare redis --lease soon", "--lease");
    refuses("compare --plot x", "add --waiters");
}

}  // namespace lockstep::test::program
