// What the commands say when the tested code ends its process. See tests/planted/crashing.cpp.
#include "core/base/format.hpp"
#include "tests/cli/program.hpp"
#include "tests/repro/timeline/unpacked.hpp"
#include "tests/support/effort.hpp"

#include <nlohmann/json.hpp>

#include <filesystem>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::crashes {
namespace {

using program::Answer;
using program::says;

const std::string entry_crash = "end/crashed-signal-segmentation-fault-in-read-entry-60312";
const std::string vote_crash = "end/crashed-signal-segmentation-fault-in-read-vote-10067";

/// A folder with the scenario `s.toml`.
class Bench : public program::Folder {
public:
    Bench() {
        write("s.toml", R"([cluster]
servers = 3
clients = 2
[run]
faults_for = "4s"
quiet = "1s"
budget = "unlimited"
[[fault]]
kind = "pause"
aim = "n2"
at = "1s"
for = "200ms"
)");
    }
    Answer crashing(const std::string& variables, const std::string& arguments) const {
        Answer answer =
            program::shell("cd " + path() + " && ulimit -c 0 && ASAN_OPTIONS=handle_segv=0 " +
                           variables + " " + places::build_dir + "/tests/crashing " + arguments);
        UNSCOPED_INFO(variables << " " << arguments << "\n" << answer.out);
        return answer;
    }
    nlohmann::json json(const std::string& name) const { return nlohmann::json::parse(read(name)); }
    void know(const std::string& fingerprint) const {
        write("known.toml",
              "[\"" + fingerprint + "\"]\nlink = \"x\"\nowner = \"y\"\nexpires = 2999-01-01\n");
    }
    std::vector<std::string> files_in(const std::string& folder) const {
        std::vector<std::string> all;
        for (const auto& file : std::filesystem::directory_iterator(path() + "/" + folder))
            all.push_back(file.path().string());
        return all;
    }
};

std::size_t times_in(const std::string& text, const std::string& part) {
    std::size_t times = 0;
    for (auto at = text.find(part); at != std::string::npos; at = text.find(part, at + 1)) ++times;
    return times;
}

TEST_CASE("crash: a signal ends a run whose code never returns") {
    const Bench bench;
    const Answer run = program::shell(
        "cd " + bench.path() + "; CRASH=spin timeout --foreground -s KILL 100 " +
        places::build_dir +
        "/tests/crashing run s.toml &\n"
        "while [ ! -e spinning ] && kill -0 $!; do sleep 0.02; done; kill $!; wait $!");
    INFO(run.out);
    CHECK(run.code == 3);
    CHECK(says(run, "did not stop by itself"));
}

TEST_CASE("crash: run tells the story so far, and each bug has a fingerprint of its own",
          "[long]") {
    const Bench bench;
    const std::vector<std::pair<std::string, std::string>> bugs{
        {"entry", "(Segmentation fault) in read_entry()"},
        {"vote", "(Segmentation fault) in read_vote()"},
        {"memset", "(Segmentation fault) in clear_entry()"},
        {"callback", "(Segmentation fault) in notify()"},
        {"abort", "(Aborted) in give_up()"},
        {"overflow", "(Segmentation fault) in ping(unsigned long)"},
        {"less", ": assert(term < 100) failed"},
        {"greater", ": assert(term > 100) failed"},
        {"exit", "exit status 0 in misbehave"},
        {"vanish", "exit status 7\n"}};
    std::set<std::string> fingerprints;
    for (const auto& [bug, place] : bugs) {
        const Answer run = bench.crashing("CRASH=" + bug, "run s.toml --json 1.json --html a.html");
        INFO(run.out);
        CHECK(run.code == 1);
        CHECK(times_in(run.out, "seed 1\n") == 2);  // the heading, and how to reproduce
        CHECK(says(run, "FAULT"));
        CHECK(says(run, "These were the last steps"));
        CHECK(says(run, place));
        CHECK_FALSE(says(run, "_ZN"));
        CHECK(says(run, ": stack overflow") == (bug == "overflow"));
        CHECK(bench.read("a.html").ends_with("</html>\n"));
        CHECK_FALSE(timeline::data_of(bench.read("a.html"))["explanation"]["steps"].empty());
        const auto json = bench.json("1.json");
        CHECK(json["end"] == "crashed");
        CHECK(json["simulated_ns"] > 1'000'000'000);
        fingerprints.insert(json["fingerprint"].get<std::string>());
        bench.crashing("CRASH=" + bug, "run s.toml --seed 2 --json 2.json");
        CHECK(bench.json("2.json")["fingerprint"] == json["fingerprint"]);
    }
    CHECK(fingerprints.size() == bugs.size());
    // Users store fingerprints, so every build must compute this one.
    const Answer entry = bench.crashing("CRASH=entry", "run s.toml");
    CHECK(says(entry, entry_crash));
    CHECK(says(entry, "called from misbehave, lockstep::Crashing::on_event, "));
    CHECK(bench.crashing("", "run s.toml").code == 0);
}

TEST_CASE("crash: a run that is too long for a log still gets its story", "[long]") {
    const Bench bench;
    const Answer run = bench.crashing("CRASH=vote CRASH_AFTER=7000",
                                      "run s.toml --set run.faults_for=2h --json r.json");
    CHECK(run.code == 1);
    CHECK(says(run, "FAULT"));
    CHECK(says(run, vote_crash));
    CHECK(bench.json("r.json")["events"] > 250'000);
}

TEST_CASE("crash: regressions cannot damage the processes of later runs", "[long]") {
    const Bench bench;
    // Otherwise the gate demands further runs in one process, to see that the fault has an effect.
    bench.write("s.toml", bench.read("s.toml") + "may_be_harmless = true\n");
    std::filesystem::create_directory(bench.path() + "/kept");
    REQUIRE(bench.crashing("CRASH=entry", "shrink s.toml --for 1ms --out a.toml").code == 0);
    const auto as_of_another_build = [&](const std::string& file) {
        std::string repro = bench.read(file);
        const std::string key = "\nbuild = \"";
        return repro.replace(repro.find(key) + key.size(), 16, 16, '0');
    };
    // With the digest of the repaired run, the gate makes only one run of each regression.
    bench.write("a.toml", as_of_another_build("a.toml"));
    REQUIRE(bench.crashing("", "accept a.toml --to kept").code == 0);
    const std::string repro = as_of_another_build("kept/a.toml");
    for (const char* name : {"kept/a.toml", "kept/b.toml"}) bench.write(name, repro);
    const std::string gate = "gate -v s.toml --regressions kept --corpus 1 --seeds 0 --jobs 1";
    const Answer passes = bench.crashing("CRASH=entry CRASH_IN_RUN=2", gate);
    CHECK(passes.code == 0);
    CHECK(says(passes, "2 of 2 passed"));
    const Answer fails = bench.crashing("CRASH=entry", gate + " --no-shrink");
    CHECK(says(fails, "blocks: the regression kept/b.toml fails again\n"));
}

TEST_CASE("crash: one in the search for a cause does not replace the violation of a run") {
    const Bench bench;
    bench.write("mine.toml",
                "resource = { fencing = 'none' }\n"
                "fault = [{ kind = 'pause', aim = 'holder', at = '5s', for = '30s' }]\n");
    for (const int run : first_or_all(2, std::vector{3, 6, 4, 5, 7})) {
        const Answer answer = bench.crashing(fmt::format("CRASH=abort CRASH_IN_RUN={}", run),
                                             "run mine.toml --seed 1 --set service=crashing");
        INFO(run << "\n" << answer.out);
        CHECK((answer.code == 1 ? says(answer, "  fingerprint FENCE-2/") : answer.code == 4));
    }
}

TEST_CASE("crash: digest names the run, and goes on") {
    const Bench bench;
    const std::string healthy = bench.crashing("", "digest s.toml --seeds 3").out;
    for (const std::string twice : first_or_all(1, {"", " --twice"})) {
        const Answer digest =
            bench.crashing("CRASH=less CRASH_SEED=2", "digest s.toml --seeds 3 >out" + twice);
        CHECK(digest.code == 1);
        CHECK(digest.out.starts_with("CRASHED  s seed 2: "));
        CHECK(says(digest, "/crashing run s.toml --seed 2\n"));
        const std::string lines = bench.read("out");
        REQUIRE(program::lines_in(lines) == 3);
        const std::size_t length = healthy.size() / 3;
        CHECK(lines.substr(0, length) == healthy.substr(0, length));
        CHECK(lines.substr(2 * length) == healthy.substr(2 * length));
    }
    const Answer stray =
        bench.crashing("CRASH=entry CRASH_IN_RUN=2", "digest s.toml --seeds 3 >out");
    CHECK(stray.code == 4);
    CHECK(says(stray, "no seed is to blame"));
    CHECK(bench.read("out") == healthy);
}

TEST_CASE("crash: a repro replays with its story, also with the fingerprint of version 0.2.0",
          "[long]") {
    const Bench bench;
    REQUIRE(bench.crashing("CRASH=entry", "shrink s.toml --for 1ms --out r.toml").code == 0);
    const Answer replay = bench.crashing("CRASH=entry", "replay r.toml --events e.jsonl");
    INFO(replay.out);
    CHECK(replay.code == 1);
    CHECK(says(replay, "FAULT"));
    CHECK(says(replay, "These were the last steps"));
    CHECK(says(replay, "FAILS AGAIN  " + entry_crash));
    CHECK(program::lines_in(bench.read("e.jsonl")) > 10);
    CHECK(says(bench.crashing("CRASH=vote", "replay r.toml"), "FAILS OTHERWISE  " + vote_crash));

    std::string former = bench.read("r.toml");
    const auto at = former.find("\"" + entry_crash) + 1;
    former.replace(at, former.find('"', at) - at,
                   "end/crashed-the-process-that-ran-it-ended-with-signal-segmentation-fault");
    bench.write("former.toml", former);
    CHECK(says(bench.crashing("CRASH=vote", "replay former.toml"), "FAILS AGAIN"));
    CHECK(says(bench.crashing("CRASH=abort", "replay former.toml"), "FAILS OTHERWISE"));
    CHECK(says(bench.crashing("CRASH=vote", "confirm former.toml --seeds 2 --jobs 1"),
               "2 of 2 other seeds fail for this reason"));
}

TEST_CASE("crash: a crash that does not repeat alone blames no seed, and is not green") {
    const Bench bench;
    const std::string damaged = "CRASH=entry CRASH_IN_RUN=3";
    for (const std::string command : every_nth_or_all(
             5, std::vector{"explore s.toml --seeds 4 --jobs 1 --json e.json --junit e.xml",
                            "explore s.toml --seeds 1000 --jobs 1 --fail-fast --no-out",
                            "explore s.toml --seeds 8 --jobs 1 --shard 1/2 --out shards",
                            "merge shards --partial", "merge .lockstep",
                            "gate s.toml --corpus 4 --seeds 0 --jobs 1 --json g.json"})) {
        const Answer answer = bench.crashing(damaged, command);
        INFO(answer.out);
        CHECK(answer.code == (command.ends_with("--partial") ? 3 : 4));
        CHECK(says(answer, "1 crash did not repeat in a fresh process, so no seed is to blame"));
        CHECK(says(answer, "read_entry()"));
        CHECK_FALSE(says(answer, "FAIL"));
    }
    const auto scenario = bench.json("e.json")["scenarios"][0];
    CHECK(scenario["runs"] == 4);
    CHECK(scenario["failures"].empty());
    CHECK(scenario["unrepeated_crashes"][0]["times"] == 1);
    CHECK(says({0, bench.read("e.xml")}, "<error type=\"untrustworthy\""));
    CHECK(bench.json("g.json")["doubts"].size() == 1);

    const Answer run = bench.crashing("CRASH=entry CRASH_IN_RUN=2", "run s.toml");
    CHECK(run.code == 4);
    CHECK(says(run, "the seed does not crash in a fresh process"));
}

TEST_CASE("crash: a frequent crash does not hide a rare one in an exploration", "[long]") {
    const Bench bench;
    const Answer explored = bench.crashing(
        "CRASH=entry CRASH_RARE=vote",
        "explore s.toml --seeds 125 --jobs 1 --shrink-for 1ms --json e.json --junit e.xml");
    INFO(explored.out);
    CHECK(explored.code == 1);
    CHECK(says(explored, "FAIL  s seed 120  crashed: "));
    CHECK(says(explored, "124 of 125 runs"));
    CHECK(bench.files_in(".lockstep/repros").size() == 2);
    CHECK(says({0, bench.read("e.xml")}, "seed 120 crashed"));
    const auto scenario = bench.json("e.json")["scenarios"][0];
    CHECK(scenario["failures"].back()["seed"] == 120);
    REQUIRE(scenario["failure_kinds"].size() == 2);
    CHECK(scenario["failure_kinds"][0]["runs"] == 124);
    CHECK(scenario["failure_kinds"][1]["seed"] == 120);
}

TEST_CASE("crash: a known frequent crash does not let a rare one pass the gate", "[long]") {
    const Bench bench;
    bench.know(entry_crash);
    const Answer gate =
        bench.crashing("CRASH=entry CRASH_RARE=vote",
                       "gate s.toml --corpus 121 --seeds 2 --jobs 1 --no-shrink --out repros");
    INFO(gate.out);
    CHECK(gate.code == 1);
    CHECK(times_in(gate.out, "known: " + entry_crash) == 1);
    CHECK(says(gate, " in 122 runs of s (seed 1)"));
    CHECK(times_in(gate.out, "blocks: " + vote_crash) == 1);
    CHECK(bench.files_in("repros").size() == 1);
}

/// Loses an update at about 5 s.
constexpr const char* loses_update = R"(lease.ttl = "2s"
resource.fencing = "none"
run.faults_for = "12s"
[[fault]]
kind = "pause"
aim = "trigger"
at = "1s"
for = "4s"
when = { point = "before-write" }
)";

TEST_CASE("crash: explore keeps, shrinks and explains what a run violated before it crashed",
          "[long]") {
    const std::string bug = GENERATE("entry", "vanish");
    const std::string late = "CRASH_AFTER=10 CRASH=" + bug;
    const Bench bench;
    bench.write("s.toml", loses_update);
    const Answer explored =
        bench.crashing(late, "explore s.toml --seeds 2 --jobs 1 --shrink-for 1s --json e.json");
    INFO(explored.out);
    CHECK(says(explored, "FAIL  s seed 1  crashed: "));
    CHECK(says(explored, "FAIL  s seed 1  FENCE-2 NoLostUpdate"));
    CHECK(explored.out.find("FAIL s seed 1  FENCE-2") <
          explored.out.find("FAIL s seed 1  the process"));
    CHECK_FALSE(says(explored, "warning"));
    CHECK(bench.json("e.json")["scenarios"][0]["failure_kinds"].size() == 2);
    CHECK(says(bench.crashing(late, "merge .lockstep"), "FENCE-2 NoLostUpdate"));
    CHECK(says(bench.crashing(late, "replay .lockstep/repros/s-FENCE-2-1.toml"), "FAILS AGAIN"));

    // This repro is not shrunk, so its run still crashes.
    CHECK(bench.crashing(late, "shrink s.toml --property FENCE-2 --for 1ms --out r.toml").code ==
          0);
    const Answer replayed = bench.crashing(late, "replay r.toml");
    CHECK(says(replayed, "FAILS AGAIN"));
    CHECK(says(replayed, "FENCE-2/lost-update"));
}

TEST_CASE("crash: a known or pre-existing crash does not let an earlier violation pass the gate",
          "[long]") {
    const Bench bench;
    bench.write("s.toml", loses_update);
    const std::string late = "CRASH_AFTER=10 CRASH=entry";
    const std::string gate = "gate s.toml --corpus 0 --seeds 1 --jobs 1 --no-shrink";
    for (const std::string fencing : {"none", "fenced"}) {
        bench.write("old", "#!/bin/sh\nexec " + std::string(places::build_dir) +
                               "/tests/crashing \"$@\" --set resource.fencing=" + fencing + "\n");
        std::filesystem::permissions(bench.path() + "/old", std::filesystem::perms::owner_all);
        CHECK(bench.crashing(late, gate + " --pr --baseline ./old").code ==
              (fencing == "none" ? 0 : 1));
    }
    bench.know(entry_crash);
    const Answer known = bench.crashing(late, gate + " --verbose");
    CHECK(known.code == 1);
    CHECK(says(known, "FENCE-2/lost-update"));
    CHECK(says(known, ": blocks\n"));
    CHECK(bench.crashing(late, gate + " --set resource.fencing=fenced").code == 0);
}

TEST_CASE("crash: a regression fails if it crashes after its intended violation") {
    const Bench bench;
    bench.write("i.toml", std::string(loses_update) + "[[expect]]\nviolated = \"FENCE-2\"\n");
    std::filesystem::create_directory(bench.path() + "/kept");
    REQUIRE(bench.crashing("", "shrink i.toml --for 1ms --out kept/a.toml").code == 0);
    CHECK(says(bench.crashing("CRASH_AFTER=10 CRASH=entry", "replay kept/a.toml"),
               "FAILS OTHERWISE  " + entry_crash));
}

TEST_CASE("crash: known.toml and baselines of version 0.2.0 name only the signal", "[long]") {
    const Bench bench;
    const std::string gate = "gate s.toml --corpus 0 --seeds 2 --jobs 1 --no-shrink";
    bench.write("old", "#!/bin/sh\nkill -SEGV $$\n");
    std::filesystem::permissions(bench.path() + "/old", std::filesystem::perms::owner_all);
    CHECK(bench.crashing("CRASH=vote", gate + " --pr --baseline ./old").code == 0);
    CHECK(bench.crashing("CRASH=less", gate + " --pr --baseline ./old").code == 1);
    bench.know("end/crashed-the-process-that-ran-it-ended-with-signal-segmentation-fault");
    CHECK(bench.crashing("CRASH=vote", gate).code == 0);
    CHECK(bench.crashing("CRASH=overflow", gate).code == 0);
    CHECK(bench.crashing("CRASH=less", gate).code == 1);
    bench.know("end/crashed-the-process-that-ran-it-ended-with-signal-aborted");
    CHECK(bench.crashing("CRASH=less", gate).code == 0);
}

}  // namespace
}  // namespace lockstep::test::crashes
