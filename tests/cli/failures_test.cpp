// shrink, replay, accept: from a failing seed to a regression.
#include "tests/cli/program.hpp"

#include <string>

namespace lockstep::test::program {
namespace {

/// Shrinks the unfenced pause in the folder.
Answer shrink_pause(const Folder& folder, const std::string& more = "") {
    return folder.lockstep_says("shrink fencing-none --out r.toml " + more);
}

std::string replaced(std::string text, const std::string& from, const std::string& to) {
    const auto at = text.find(from);
    REQUIRE(at != std::string::npos);
    return text.replace(at, from.size(), to);
}

}  // namespace

TEST_CASE("failures: shrink keeps the first fingerprint of run, if a property has several") {
    const Folder folder;
    folder.write("s.toml", "run = { slack = '1ms', faults_for = '30s' }\n");
    const auto fingerprints_in = [](const Answer& answer) {
        const std::size_t first = answer.out.find("fingerprint AVAIL-1/");
        REQUIRE(first != std::string::npos);
        return answer.out.substr(first);
    };
    const std::string of_run = fingerprints_in(folder.lockstep_says("run s.toml"));
    const std::string shrunk = fingerprints_in(folder.lockstep_says("shrink s.toml --out r.toml"));
    CHECK(of_run.substr(0, of_run.find('\n')) == shrunk.substr(0, shrunk.find('\n')));
}

TEST_CASE("failures: a folder for repros that cannot be made is reported with its cause") {
    const Folder folder;
    const Answer gate = folder.lockstep_says(
        "gate calm --set run.slack=1ms --seeds 1 --corpus 0 --out /dev/null/results");
    INFO(gate.out);
    CHECK(says(gate, "Not a directory"));
    CHECK_FALSE(says(gate, "No such file"));
}

TEST_CASE("failures: shrinking leaves a repro that replays to the same digest") {
    const Folder folder;
    const Answer shrunk = shrink_pause(folder);
    CHECK(shrunk.code == 0);
    CHECK(says(shrunk, "FENCE-2 NoLostUpdate"));
    CHECK(says(shrunk, "<- decisive"));
    CHECK(says(shrunk, "3 servers to 1"));
    CHECK(says(shrunk, "run ./r.toml --seed 1 --html why.html\nfingerprint FENCE-2/lost-update/"));
    CHECK_FALSE(says(shrunk, "accept ./r.toml"));
    CHECK(says(folder.lockstep_says("shrink r.toml --verbose --out v.toml"), "accept ./v.toml"));
    const Answer replayed = folder.lockstep_says("replay r.toml");
    CHECK(replayed.code == 1);
    CHECK(says(replayed, "FAILS AGAIN  FENCE-2/"));
    CHECK(says(replayed, "the same as in the repro\n"));
    // The same arguments, the same repro.
    CHECK(folder.lockstep_says("shrink fencing-none --out again.toml").code == 0);
    CHECK(folder.read("again.toml") == folder.read("r.toml"));
    const Answer refused = shrink_pause(folder);
    CHECK(refused.code == 2);
    CHECK(says(refused, "already exists"));
}

TEST_CASE("failures: what holds, and what misses its mark, are told apart") {
    const Folder folder;
    REQUIRE(shrink_pause(folder).code == 0);
    const std::string text = folder.read("r.toml");
    folder.write("fixed.toml",
                 replaced(replaced(text, "fencing = \"none\"", "fencing = \"fenced\""),
                          "[[expect]]\nviolated = \"FENCE-2\"\n", ""));
    CHECK(folder.lockstep_says("replay r.toml --events /dev/full").code == 1);
    CHECK(folder.lockstep_says("replay fixed.toml --events /dev/full").code == 3);
    CHECK(folder.lockstep_says("replay r.toml >/dev/full").code == 1);
    CHECK(folder.lockstep_says("replay fixed.toml >/dev/full").code == 3);
    const Answer held = folder.lockstep_says("replay fixed.toml");
    CHECK(held.code == 0);
    CHECK(says(held, "HELD"));
    CHECK(says(held, "it was edited"));
    folder.write("missed.toml",
                 replaced(folder.read("fixed.toml"), "when.nth = 1", "when.nth = 99"));
    const Answer missed = folder.lockstep_says("replay missed.toml");
    CHECK(missed.code == 3);
    CHECK(says(missed, "NO LONGER EXERCISES"));
    CHECK(says(missed, "missed: pause of worker-a"));
    CHECK(folder.lockstep_says("accept missed.toml").code == 2);
}

TEST_CASE("failures: a repro that cannot be is refused") {
    const Folder folder;
    REQUIRE(shrink_pause(folder).code == 0);
    const std::string text = folder.read("r.toml");
    const auto refuses = [&](const std::string& bytes, const std::string& why) {
        folder.write("bad.toml", bytes);
        const Answer answer = folder.lockstep_says("replay bad.toml");
        INFO(answer.out);
        CHECK(answer.code == 2);
        CHECK(says(answer, why));
    };
    refuses(text.substr(0, text.find("[repro]")), "no table [repro]");
    refuses(text.substr(0, text.find("content = ")), "content");
    refuses(replaced(text, "version = \"", "version = \"99"), "newer");
    refuses(replaced(text, "FENCE-2/", "FENCE-9/"), "fingerprint");
    refuses("", "the file is empty");
    CHECK(folder.lockstep_says("replay none.toml").code == 2);
    CHECK(folder.lockstep_says("replay calm").code == 2);
}

TEST_CASE("failures: the first event that differs from another run's is shown") {
    const Folder folder;
    REQUIRE(shrink_pause(folder).code == 0);
    REQUIRE(folder.lockstep_says("replay r.toml --events a.jsonl").code == 1);
    const Answer same = folder.lockstep_says("replay r.toml --against a.jsonl");
    CHECK(says(same, "the events are the same as in a.jsonl"));
    std::string events = folder.read("a.jsonl");
    folder.write("b.jsonl", replaced(events, "\"event\":\"granted\"", "\"event\":\"greeted\""));
    const Answer other = folder.lockstep_says("replay r.toml --against b.jsonl");
    CHECK(other.code == 1);
    CHECK(says(other, "first difference, b.jsonl:"));
    CHECK(says(other, "greeted"));
    REQUIRE(folder.lockstep_says("run chaos --events c.jsonl").code == 0);
    CHECK(folder.lockstep_says("replay r.toml --against c.jsonl").code == 2);
    CHECK(folder.lockstep_says("replay r.toml --events r.toml").code == 2);
    CHECK(folder.read("r.toml").contains("[repro]"));
}

TEST_CASE("failures: a stall after the write has left is not blamed for its delay") {
    const Answer run = Folder().lockstep_says("run chaos --set resource.fencing=none --seed 3");
    INFO(run.out);
    REQUIRE(says(run, "worker-a first sent its write at 4.316"));  // it stalls at 4.464
    CHECK_FALSE(says(run, "was partly stalled at"));
}

TEST_CASE("failures: a repro is accepted once, with its story") {
    const Folder folder;
    REQUIRE(shrink_pause(folder).code == 0);
    const Answer first =
        folder.lockstep_says("accept r.toml --to kept --name pause --story 'It was paused.'");
    INFO(first.out);
    CHECK(first.code == 0);
    CHECK(folder.read("kept/pause.toml").starts_with("# It was paused.\n"));
    CHECK(folder.lockstep_says("replay kept/pause.toml").code == 1);
    CHECK(folder.read("kept/pause.toml").contains("\noriginal = "));
    const Answer second = folder.lockstep_says("accept r.toml --to kept --name pause");
    CHECK(second.code == 2);
    CHECK(says(second, "exists already"));
    CHECK(folder.lockstep_says("accept r.toml --to kept --name ../pause").code == 2);
}

TEST_CASE("failures: exploring shrinks one failure of each kind") {
    const Folder folder;
    // No service answers within a millisecond.
    const std::string calm = "explore calm --seeds 3 --jobs 1 --set run.slack=1ms";
    const Answer told = folder.lockstep_says(calm + " --out o");
    INFO(told.out);
    CHECK(told.code == 1);
    CHECK(says(told, "AVAIL-1"));
    CHECK(says(told, "3 of 3 runs"));
    CHECK(says(told, "shrunk"));
    CHECK(says(told, "lockstep run o/repros/calm-AVAIL-1-1.toml"));
    CHECK(folder.lockstep_says("replay o/repros/calm-AVAIL-1-1.toml").code == 1);
    const Answer plain = folder.lockstep_says(calm + " --out p --no-shrink");
    CHECK(plain.code == 1);
    CHECK(!says(plain, "shrunk"));
}

TEST_CASE("failures: a slow network is no bug of the service") {
    const Folder folder;
    const auto explore = [&](const std::string& arguments) {
        return folder.lockstep_says("explore --seeds 6 --no-out --no-shrink " + arguments);
    };
    const Answer tight = explore("calm --set network.delay=280ms..300ms --set run.slack=900ms");
    CHECK(tight.code == 1);
    CHECK(says(tight, "run.slack allows 0.9"));
    for (const char* slow : {"calm zone-loss --set network.delay=280ms..300ms",
                             "etcd-trouble --set network.delay=60ms..80ms"}) {
        const Answer answer = explore(slow);
        INFO(answer.out);
        CHECK(answer.code == 0);
    }
}

}  // namespace lockstep::test::program
