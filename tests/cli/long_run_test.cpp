#include "tests/cli/program.hpp"

namespace lockstep::test::program {

TEST_CASE("long-runs: the story is the same with and without a log", "[long]") {
    const std::string run =
        "run fencing-none --set run.faults_for=50m --set fault[1].at=5m --set workload.think=100ms";
    const Answer streamed = lockstep_says(run);
    CHECK(says(streamed, "why FENCE-2"));
    CHECK(streamed.out == lockstep_says(run + " --history /dev/null").out);
}

TEST_CASE("long-runs: memory does not grow with simulated time", "[long]") {
    const Answer answer = shell("ulimit -d 200000; " + std::string(places::program) +
                                " run calm --set run.faults_for=70m");
    INFO(answer.out);
    CHECK(answer.code == 0);
}

TEST_CASE("long-runs: an export that is too large is refused") {
    // A page needs all messages, so its limit is lower.
    const std::string option = GENERATE("100h --events", "5h --set cluster.clients=6 --html");
    const Answer answer = lockstep_says("run calm --set run.faults_for=" + option + " /dev/null");
    CHECK(answer.code == 2);
    CHECK(says(answer, "add --until"));
}

}  // namespace lockstep::test::program
