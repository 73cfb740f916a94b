// Lockstep runs out of memory, or simulated servers run out of processor time.
#include "harness/engine/crash_trap.hpp"
#include "harness/explore/isolated.hpp"
#include "tests/gate/verdict_cases.hpp"

#include <csignal>
#include <string>
#include <vector>

namespace lockstep::test::true_verdicts {

TEST_CASE("resources: a lack of memory is named, and is no finding") {
    const Cases cases;
    const std::string limited = "cd " + cases.path() + " && ulimit -v 150000 && " + places::program;
    if (program::shell(limited + " version").code != 0)
        return skipped("a sanitizer needs more addresses");
    cases.write("s.toml", "cluster.locks = 100000");
    for (const char* command : {" run calm --set run.faults_for=5h --budget 1h --html r.html",
                                " explore s.toml --seeds 2 --jobs 1", " gate s.toml --jobs 1",
                                " shrink s.toml --seed 1", " digest s.toml --seeds 1"}) {
        const Answer answer = program::shell(limited + command);
        INFO(command << "\n" << answer.out);
        CHECK(answer.code == 3);
        CHECK(says(answer, "out of memory"));
        CHECK(says(answer, "--until"));
        for (const char* blame : {"crashed", "DETERMINISTIC", "fingerprint", "bad_alloc"})
            CHECK(!says(answer, blame));
    }
}

TEST_CASE("resources: code that asks for an absurd amount of memory has crashed") {
    harness::Isolated<std::string> child([](std::size_t size) { return std::string(size, ' '); });
    CHECK(child.run(std::size_t{1} << 60, {}).run.end == harness::End::Crashed);
}

TEST_CASE("resources: SIGKILL is a lack of memory if the kernel has killed for that reason") {
    harness::CrashRecord record;
    record.earlier_kills = harness::kills_for_memory();
    CHECK_NOTHROW(harness::throw_if_out_of_memory(SIGKILL, record));
    --record.earlier_kills;
    CHECK_NOTHROW(harness::throw_if_out_of_memory(SIGSEGV, record));
    CHECK_THROWS_AS(harness::throw_if_out_of_memory(SIGKILL, record), harness::OutOfMemory);
}

TEST_CASE("resources: a run that is stuck through overload names the cost of a message") {
    const Cases cases;
    cases.write("s.toml", R"(cluster = { clients = 26, sessions = 8, message_cost = "20ms" }
        run.faults_for = "10s"
        operation = [{ kind = "replace", aim = "n2", at = "8s" }])");
    cases.expect("run s.toml", 1, {"end/stuck", "Lower cluster.message_cost"});
    cases.write("s.toml",
                cases.read("nobody-leads.toml") + "[[operation]]\naim = 'n2'\nkind = 'replace'");
    cases.expect("run s.toml --set run.slack=900ms --set cluster.message_cost=1us", 1,
                 {"end/stuck", "!overloaded"});
}

}  // namespace lockstep::test::true_verdicts
