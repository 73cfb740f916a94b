#include "tests/cli/program.hpp"

#include "tests/support/catch.hpp"
#include "tests/support/effort.hpp"
#include "tests/support/places.hpp"

#include <sstream>
#include <string>

namespace lockstep::test::program {

TEST_CASE("cli: bad flags are refused in one line") {
    refuses("frobnicate", "frobnicate");
    refuses("run", "scenario");
    refuses("run calm --seed x", "seed");
    refuses("run calm --seed -1", "seed");
    refuses("run calm --seed 010", "010");
    refuses("run calm --seed 18446744073709551616", "2^64");
    refuses("run calm --sede 1", "'--sede'; did you mean --seed? (lockstep run --help");
    refuses("--seed 1 run calm", "write --seed after the command: run --seed");
    refuses("run calm 3", "'3' was not expected");
    refuses("run calm --events x --history ./x", "--history: this file is also used for --events");
    refuses("explore --seeds 0", "at least 1");
    refuses("explore --seeds 5000000000", "at most 1000000000");
    refuses("explore --first-seed 18446744073709551615", "64 bits");
    refuses("explore --jobs 0", "jobs");
    refuses("explore --jobs 1000000", "jobs");
    refuses("explore --jobs -1", "-1");
    refuses("explore --jobs 010", "010");
    refuses("explore -j 0x2", "0x2");
    refuses("run calm --budget 5", "5m");
    refuses("explore --watchdog 0s", "--watchdog: '0s' is not a duration");
    refuses("explore --out ''", "--no-out");
    refuses("list persons", "persons");
    refuses("list --markdown", "properties");
    refuses("completion tcsh", "tcsh");
    refuses("run calm --events - --json -", "standard output");
    refuses("run calm --json /no/such/place", "/no/such/place");
    refuses("explore --budget 5", "5m");
    refuses("explore --budget 99999999999h", "720h");
    refuses("explore --budget -5m", "is not a duration");
    refuses("digest --wire-codec maybe", "on");
}

TEST_CASE("cli: scenarios that are not there, or not files, are refused") {
    const Folder folder;
    refuses("run no-such-scenario", "no-such-scenario");
    refuses("explore calm no-such-scenario", "no-such-scenario");
    refuses("digest no-such-scenario", "no-such-scenario");
    refuses("run " + folder.path() + "/none.toml", "none.toml");
    refuses("run " + folder.path() + "/", folder.path());
    refuses("run /dev/zero", "/dev/zero");
    refuses("run ''", "scenario");
}

TEST_CASE("cli: files that are no scenarios are refused with file and line") {
    const Folder folder;
    refuses("run " + folder.write("key.toml", "[cluster]\nserverz = 3\n"), "key.toml:2");
    refuses("run " + folder.write("type.toml", "[cluster]\n\nservers = \"three\"\n"),
            "type.toml:3");
    refuses("run " + folder.write("syntax.toml", "[cluster\n"), "syntax.toml:1");
    refuses("run " + folder.write("utf8.toml", "# \xff\xfe\n"), "utf8.toml:1");
    refuses("run " + folder.write("nul.toml", std::string("[\0]\n", 4)), "nul.toml:1");
    refuses("run " + folder.write("huge.toml", std::string(3'000'000, '#')), "huge.toml");
    refuses("run " + folder.write("id.toml", "[[expect]]\n\nviolated = \"LOCK-99\"\n"),
            "id.toml:3");
    refuses("run " + folder.write("share.toml", "[properties]\nLOCKS-1 = \"5%\"\n"),
            "share.toml:2");
    refuses("explore " + folder.write("mark.toml", "[marks]\nrequired = [\"log-trunkated\"]\n"),
            "mark.toml:2");
    refuses("run " + folder.path() + "/\"$(printf 'a\\033[31m\\nb')\".toml",
            "a\\x1b[31m\\x0ab.toml");
    refuses("run " + folder.write("ttl.toml", "[lease]\nttl = \"0s\"\n"), "ttl.toml:2");
}

TEST_CASE("cli: overrides that mean nothing are refused") {
    refuses("run calm --set resource.fencing", "resource.fencing");
    refuses("run calm --set resource.fencing=perhaps", "perhaps");
    refuses("run calm --set resource.fence=none", "resource.fence");
    refuses("run calm --set =none", "--set");
    refuses("run calm --set cluster.servers=0", "cluster.servers");
    refuses("run calm --set lease.ttl=0s", "lockstep: --set lease.ttl: found 0s");
    refuses("run calm --set lease.ttl=5s --set limits.pending=99999999999999999999",
            "--set limits.pending: found 99999999999999999999; expected 1 to 1000000");
}

TEST_CASE("cli: help can be learnt from") {
    const Answer help = lockstep_says("--help");
    CHECK(help.code == 0);
    for (const char* word : {"list", "run", "explore", "digest", "completion", "version",
                             "pause-past-lease", "Exit codes"})
        CHECK(says(help, word));
    const Answer run = lockstep_says("run --help");
    CHECK(run.code == 0);
    CHECK(says(run, "--set resource.fencing=none"));
    const Answer explore = lockstep_says("explore --help");
    CHECK(explore.code == 0);
    CHECK(says(explore, "--budget"));
    for (const std::string command :
         {"", "run ", "explore ", "digest ", "check ", "pinpoint ", "list ", "completion "}) {
        std::istringstream lines(lockstep_says(command + "--help").out);
        for (std::string line; std::getline(lines, line);)
            if (line.size() > 80) FAIL_CHECK("wider than a terminal: " << line);
    }
    const Answer nothing = lockstep_says("");
    CHECK(nothing.code == 2);
    CHECK(says(nothing, "First steps"));
}

TEST_CASE("cli: the help groups the commands by use, and the man page has them all") {
    const std::string help = lockstep_says("--help").out;
    std::size_t at = 0;
    for (const char* next : {"\nGate a change:\n  gate ", "\nReproduce a failing seed:\n  run ",
                             "\nChoose a lease:\n  lease ",
                             "\nTest your program, or other locks:\n", "\n  version "}) {
        INFO(next);
        at = help.find(next, at);
        REQUIRE(at != std::string::npos);
    }
    const Answer sections = shell(std::string(places::source_dir) + "/script/man-page " +
                                  places::program + " | grep -c '^.SH \"LOCKSTEP '");
    CHECK(sections.out == "22\n");
}

TEST_CASE("cli: help COMMAND is COMMAND --help") {
    CHECK(lockstep_says("help run").out == lockstep_says("run --help").out);
    CHECK(lockstep_says("help").out == lockstep_says("--help").out);
    CHECK(lockstep_says("help run").code == 0);
    refuses("help me", "no command is called 'me'");
}

TEST_CASE("cli: the help of a command is about that command") {
    for (const std::string command : {"list", "completion", "version", "check", "pinpoint"}) {
        INFO(command);
        CHECK_FALSE(says(lockstep_says(command + " --help"), "First steps"));
    }
    CHECK(says(lockstep_says("list --help"), "services, faults"));
}

TEST_CASE("cli: a signal ends a run and digests with a word, and exports tell what was", "[long]") {
    const Folder folder;
    const std::string program = places::program;
    for (const std::string signal : {"INT", "TERM"}) {
        const Answer run =
            shell("cd " + folder.path() + " && timeout -s " + signal + " 1 " + program +
                  " run calm --set run.faults_for=160h --budget 1m --json j --history h | "
                  "tail -3; echo code ${PIPESTATUS[0]}");
        INFO(run.out);
        CHECK(says(run, "interrupted, without a verdict"));
        CHECK(folder.read("j").contains("out-of-time"));
        CHECK_FALSE(folder.read("h").empty());
    }
    for (const std::string twice : {"", " --twice"}) {
        const Answer digest =
            shell("{ timeout --preserve-status -s INT 1 " + program +
                  " digest calm --seeds 100000" + twice + "; echo code $?; } 2>&1 | tail -2");
        INFO(digest.out);
        CHECK(says(digest, "interrupted"));
        CHECK(says(digest, "code 3"));
    }
}

TEST_CASE("cli: what the machine has no room for is no mistake of the program", "[long]") {
    const Answer files = shell("ulimit -n 10; " + std::string(places::program) +
                               " explore calm --seeds 40 --jobs 40 --no-out");
    CHECK(files.code == 3);
    CHECK(says(files, "too many open files"));
    CHECK(says(files, "fewer --jobs"));
    const Folder folder;
    const Answer size = shell("cd " + folder.path() + "; ulimit -f 8; " + places::program +
                              " explore calm --seeds 150 --jobs 1");
    INFO(size.out);
    CHECK(size.code == 0);
    CHECK(says(size, "stores no more results"));
    const Answer closed = shell("cd " + folder.path() + "; " + places::program +
                                " explore calm --seeds 2 --no-out --json x <&- >&- 2>&-");
    CHECK(closed.code == 3);  // the table is nowhere
    CHECK(folder.read("x").ends_with("}\n"));
}

TEST_CASE("cli: a scenario that is named twice is explored once") {
    CHECK(lines_in(lockstep_says("digest calm calm --seeds 1").out) == 1);
    CHECK(says(lockstep_says("explore calm calm --seeds 2 --no-out --jobs 1"), "2 runs: "));
}

TEST_CASE("cli: no output is written over the scenario") {
    const Folder folder;
    folder.write("self.toml", "name = \"mine\"\n");
    for (const char* command :
         {"run self.toml --json ./self.toml", "explore self.toml --no-out --json ./self.toml"}) {
        const Answer answer = folder.lockstep_says(command);
        INFO(answer.out);
        CHECK(answer.code == 2);
        CHECK(says(answer, "write to another one"));
        CHECK(folder.read("self.toml") == "name = \"mine\"\n");
    }
    CHECK(folder.lockstep_says("run calm --json /dev/null --history /dev/null").code == 0);
}

TEST_CASE("cli: a scenario's file may have any name") {
    const Folder folder;
    folder.write("My Scenario (2).toml", "[run]\n");
    const Answer run = folder.lockstep_says("run 'My Scenario (2).toml'");
    INFO(run.out);
    CHECK(run.code == 0);
    CHECK(run.out.starts_with("my-scenario-2  seed 1"));
}

TEST_CASE("cli: a name without .toml that only a file has gets the command to type") {
    const Folder folder;
    folder.write("cut2.toml", "");
    const Answer beside = folder.lockstep_says("run cut2");
    INFO(beside.out);
    CHECK(beside.code == 2);
    CHECK(says(beside, "no scenario is called 'cut2'"));
    CHECK(says(beside, "type cut2.toml"));
    CHECK(says(lockstep_says("run clam"), "did you mean calm?"));
}

TEST_CASE("cli: list names what there is") {
    Answer list = lockstep_says("list");
    CHECK(list.code == 0);
    for (const std::string group : {"scenarios", "services", "faults", "properties", "marks"}) {
        CHECK(says(list, "list " + group));
        list.out += lockstep_says("list " + group).out;
    }
    for (const char* word : {"pause-past-lease", "chaos", "calm", "raft", "crash-power", "FENCE-2",
                             "NoLostUpdate", "stale-write-refused"}) {
        INFO(word);
        CHECK(says(list, word));
    }
    CHECK(!list.out.contains('\x1b'));  // no colour into a pipe
    const Answer version = lockstep_says("version");
    CHECK(version.code == 0);
    CHECK(says(version, "plan epoch"));
}

TEST_CASE("cli: a paused holder's late write is refused, and an update is lost without fencing") {
    const Answer fenced = lockstep_says("run pause-past-lease --seed 1");
    INFO(fenced.out);
    CHECK(fenced.code == 0);
    CHECK(says(fenced, "REFUSES"));
    CHECK(says(fenced, "PASSED, as expected"));
    const Answer open = lockstep_says("run pause-past-lease --seed 1 --set resource.fencing=none");
    INFO(open.out);
    CHECK(open.code == 0);
    CHECK(says(open, "ACCEPTS"));
    CHECK(says(open, "FENCE-2 NoLostUpdate, as this scenario intends"));
    CHECK(says(open, "\n  lost update reproduced, as this scenario intends\n"));
}

TEST_CASE("cli: a lost update is a failure, unless the scenario says that it is meant") {
    const Folder folder;
    const std::string paused = R"([lease]
ttl = "10s"
[resource]
fencing = "none"
[[fault]]
kind = "pause"
aim = "holder"
at = "10s"
for = "15s"
when = { point = "before-write" }
)";
    folder.write("unmeant.toml", paused);
    folder.write("meant.toml", paused + "[[expect]]\nviolated = \"FENCE-2\"\n");
    const Answer run = folder.lockstep_says("run unmeant.toml");
    INFO(run.out);
    CHECK(run.code == 1);
    CHECK(says(run, "violated   FENCE-2 NoLostUpdate\n"));
    CHECK(says(run, "  FAILED\n"));
    CHECK(folder.lockstep_says("run meant.toml").code == 0);

    const std::string few = " --seeds 3 --jobs 1 --no-out --no-shrink";
    CHECK(folder.lockstep_says("explore unmeant.toml" + few).code == 1);
    const Answer meant = folder.lockstep_says("explore meant.toml" + few);
    INFO(meant.out);
    CHECK(meant.code == 0);
    CHECK(says(meant, "lost update (FENCE-2) reproduced in 3 of 3 runs, as this scenario intends"));
    const Answer never =
        folder.lockstep_says("explore meant.toml --set resource.fencing=fenced" + few);
    INFO(never.out);
    CHECK(never.code == 4);
    CHECK(says(never, "lost update (FENCE-2) NEVER REPRODUCED"));
}

TEST_CASE("cli: no setting makes an exploration fail for want of what it rules out") {
    const Answer open = lockstep_says(
        "explore pause-past-lease --set resource.fencing=none --seeds 3 --jobs 1 --no-out");
    INFO(open.out);
    CHECK(open.code == 0);
    CHECK(says(open, "mark 'stale-write-refused' is not required"));
}

TEST_CASE("cli: digests are the same twice, with and without the wire codec, in any number") {
    const Answer plain = lockstep_says("digest calm torn-log --seeds 2");
    INFO(plain.out);
    CHECK(plain.code == 0);
    CHECK(lines_in(plain.out) == 4);
    CHECK(lockstep_says("digest calm torn-log --seeds 2 --twice").out == plain.out);
    CHECK(lockstep_says("digest calm torn-log --seeds 2 --wire-codec on").out == plain.out);
    CHECK(lockstep_says("digest calm torn-log --seeds 2 --wire-codec off").out == plain.out);
}

TEST_CASE("cli: explore says the same whatever the number of workers") {
    const auto table_of = [](const std::string& jobs) {
        Answer answer = lockstep_says("explore calm --no-out --seeds 6 --jobs " + jobs);
        INFO(answer.out);
        CHECK(answer.code == 0);
        // The last lines tell the speed.
        return answer.out.substr(0, answer.out.find(" runs: "));
    };
    const std::string one = table_of("1");
    CHECK(one.contains("calm"));
    CHECK(one == table_of("3"));
}

TEST_CASE("cli: a fault can be aimed at a follower") {
    const Folder folder;
    folder.write(
        "mine.toml",
        "[[fault]]\nkind = \"crash-kill\"\naim = \"follower\"\nat = \"5s\"\nfor = \"2s\"\n");
    const Answer answer = folder.lockstep_says("run mine.toml --verbose");
    INFO(answer.out);
    CHECK(answer.code == 0);
    CHECK(says(answer, "hit        follower x1"));
    CHECK_FALSE(says(answer, "leader-changed x"));
}

TEST_CASE("cli: show prints a scenario, explain a property") {
    const Folder folder;
    const Answer shown = folder.lockstep_says("show calm");
    CHECK(shown.code == 0);
    folder.write("copy.toml", shown.out);
    CHECK(folder.lockstep_says("run copy.toml").code == 0);
    CHECK(says(folder.lockstep_says("show clam"), "calm"));  // what may have been meant
    for (const char* name : first_or_all(1, {"FENCE-2", "fence2", "NoLostUpdate"})) {
        const Answer told = folder.lockstep_says(std::string("explain ") + name);
        CHECK(told.code == 0);
        CHECK(says(told, "FENCE-2 NoLostUpdate"));
        CHECK(says(told, "If it breaks:"));
        CHECK(says(told, "What breaks disk-honest: a disk that"));
        CHECK_FALSE(says(told, "clock-rate"));
        CHECK(says(told, "lockstep run fencing-none"));
    }
    const Answer unknown = folder.lockstep_says("explain FENCE-9");
    CHECK(unknown.code == 2);
    CHECK(says(unknown, "did you mean"));
}

}  // namespace lockstep::test::program
