// No output option destroys a file of the user, and an earlier report outlives a failed write.
#include "core/base/format.hpp"
#include "support/posix/whole_file.hpp"
#include "support/text/json_writer.hpp"
#include "support/text/stray_bytes.hpp"
#include "support/text/utf8.hpp"
#include "tests/cli/program.hpp"

#include <map>
#include <sys/stat.h>
#include <vector>

namespace lockstep::test::program {
namespace {

namespace fs = std::filesystem;

constexpr const char* loses_an_update = R"(resource.fencing = "none"
workload = { hold = "15s..25s", mistake = "never-checks" }
fault = [{ kind = "cut", aim = "holder", peers = ["servers"], at = "10s", for = "20s" }]
)";

struct Writes {
    const char* command;
    std::vector<const char*> options;
};

/// prepare_inputs() makes the files that these commands read.
const std::vector<Writes> simulating_commands{
    {"run calm", {"--json", "--events", "--history", "--html", "--perfetto"}},
    {"explore calm --seeds 1 -j1 --no-out", {"--json", "--junit", "--rates"}},
    {"merge results", {"--json", "--junit", "--rates"}},
    {"gate calm --seeds 1 --corpus 1 -j1 --base x", {"--json", "--junit", "--summary"}},
    {"replay r.toml", {"--events"}},
    {"pinpoint r.toml --points 2 --runs 2 -j1", {"--html"}},
    {"check h.jsonl", {"--html"}},
    {"lease --pauses '1/day x 1s' --lease 5s,9s --without-defaults -j1",
     {"--json", "--csv", "--html"}},
    {"lease calm --lease 5s,9s --seeds 1 -j1", {"--json", "--csv", "--html"}},
    {"compare redis --faults no-faults --seeds 1 -j1", {"--json", "--markdown", "--html"}},
    {"compare zookeeper --waiters 1,2 --seeds 1 -j1", {"--plot"}},
};

void prepare_inputs(const Folder& folder) {
    folder.write("s.toml", loses_an_update);
    REQUIRE(folder.lockstep_says("shrink s.toml --for 100ms --out r.toml").code == 0);
    REQUIRE(folder.lockstep_says("run calm --history h.jsonl").code == 0);
    REQUIRE(folder.lockstep_says("explore calm --seeds 1 -j1 --out results").code == 0);
}

Answer shell_in(const Folder& folder, const std::string& script) {
    return shell(fmt::format("cd {} && PATH={}:$PATH && {}", folder.path(),
                             fs::path(places::program).parent_path().string(), script));
}

}  // namespace

TEST_CASE("outputs: no option of any command overwrites a file of the user") {
    const Folder folder;
    prepare_inputs(folder);
    const std::map<std::string, std::string> victims{
        {"A.TOML", loses_an_update},
        {"repro", folder.read("r.toml")},
        {"recorded.jsonl",
         "{\"lockstep_history\":1,\"drift_ppm\":10000}\n"
         R"({"time":1,"process":"a","id":1,"op":"acquire","type":"call"})"},
        {"exact.jsonl",
         R"({"lockstep_history":1,"ttl":10000000000,"drift_ppm":10000,"lost":"exact"})"
         "\n"
         R"({"time":1,"process":"a","id":"open-1","op":"renew","type":"call"})"},
        {"clients.jsonl", R"({"time":1,"process":"client-1","id":1,"op":"acquire","type":"call"})"},
        {"gc.log.gz", std::string("\x1f\x8b\x08\0\0", 5)},
        {"log.json", R"({"server":"db","pause_ms":5})"},
        {"pauses.csv", "name,pause_ms\na,5\n"}};
    for (const auto& [name, text] : victims) folder.write(name, text);
    fs::create_symlink("A.TOML", folder.path() + "/link.xml");
    std::vector<Writes> all = simulating_commands;
    all.insert(all.end(), {{"probe --for 1s", {"--out"}},
                           {"live", {"--markdown"}},
                           {"live redis", {"--history"}},
                           {"live redis --adapter true", {"--json", "--junit"}}});
    if (shell("command -v redis-server").code != 0)
        skipped("needs redis-server");
    else
        all.insert(all.end(),
                   {{"live redis --adapter true --simulate --seeds 1", {"--json", "--junit"}},
                    {"verify redis --worker true --check true", {"--json", "--junit"}}});
    for (const auto& [command, options] : all)
        for (const char* option : options) {
            const auto refused = [&, line = command](const std::string& name) {
                const Answer answer =
                    folder.lockstep_says(fmt::format("{} {} {}", line, option, name));
                INFO(line << " " << option << " " << name << "\n" << answer.out);
                CHECK(answer.code == 2);
                CHECK(lines_in(answer.out) == 1);
                CHECK(says(answer, fmt::format("with {} NEW_FILE", option)));
            };
            for (const auto& victim : victims) refused(victim.first);
            refused("link.xml");
        }
    for (const auto& [name, text] : victims) CHECK(folder.read(name) == text);

    folder.write("t.toml", loses_an_update);
    CHECK(folder.lockstep_says("gate --seeds 1 --json [st].toml").code == 2);
    CHECK(folder.read("s.toml") == loses_an_update);
    // Only the option that wrote a history may replace it.
    CHECK(folder.lockstep_says("check --html h.jsonl h.jsonl").code == 2);
    CHECK(folder.lockstep_says("run calm --events h.jsonl").code == 2);
    folder.write("losses.svg", "mine");
    CHECK(folder.lockstep_says("lease --pauses '1/day x 1s' --plots .").code == 2);
    CHECK(folder.read("losses.svg") == "mine");
}

TEST_CASE("outputs: each option replaces what it has written") {
    const Folder folder;
    prepare_inputs(folder);
    for (const auto& [command, options] : simulating_commands) {
        std::string line = command;
        for (const char* option : options) line += fmt::format(" {0} out{0}", option);
        const Answer first = folder.lockstep_says(line);
        for (const char* option : options)
            std::ofstream(folder.path() + "/out" + option, std::ios::app) << "outdated";
        const Answer second = folder.lockstep_says(line);
        INFO(line << "\n" << first.out << second.out);
        CHECK(first.code != 2);
        CHECK(second.code == first.code);
        for (const char* option : options) {
            const std::string report = folder.read(std::string("out") + option);
            CHECK((!report.empty() && !report.ends_with("outdated")));
        }
    }
}

TEST_CASE("outputs: run replaces a history that 0.10.0 has simulated") {
    const Folder folder;
    folder.write("h.jsonl",
                 R"({"lockstep_history":1,"ttl":12000000000,"drift_ppm":10000,"lost":"exact"})"
                 "\n"
                 R"({"time":209666929,"process":"worker-d","id":"open-7360615023560052105",)"
                 R"("op":"renew","type":"call"})");
    CHECK(folder.lockstep_says("run calm --history h.jsonl").code == 0);
    CHECK(says({0, folder.read("h.jsonl")}, R"("note":"simulated)"));
}

TEST_CASE("outputs: pipes, descriptors, links and empty files take a report") {
    const Folder folder;
    const std::string report = folder.lockstep_says("run calm --json -").out;
    for (const char* script :
         {": >e; exec 3<e; lockstep run calm --json e >/dev/null; cat <&3",
          "mkfifo f; cat f & lockstep run calm --json f >/dev/null; wait",
          "lockstep run calm --json /dev/fd/3 --html /dev/null --events /dev/null 3>&1 >/dev/null",
          "echo a >log; lockstep run calm --json /dev/stderr 2>>log >/dev/null; sed '1{/a/d}' log",
          "mkdir d; ln -s ../new d/l; lockstep run calm --json d/l >/dev/null; cat new",
          "chmod 640 new; lockstep run calm --json d/l >/dev/null; cat $(find new -perm 640)"}) {
        INFO(script);
        CHECK(shell_in(folder, "true; " + std::string(script)).out == report);
    }
    CHECK(fs::is_symlink(folder.path() + "/d/l"));
    CHECK(folder.read("log").starts_with("a\n"));

    folder.write("step", "earlier\n");
    CHECK(shell_in(folder, "GITHUB_STEP_SUMMARY=step lockstep gate calm --seeds 1 --summary step")
              .code == 0);
    CHECK(folder.read("step").starts_with("earlier\n## Lockstep gate"));
}

TEST_CASE("outputs: a report that does not fit leaves the earlier file as it was") {
    const Folder folder;
    REQUIRE(folder.lockstep_says("run calm --html old").code == 0);
    const std::string old = folder.read("old");
    folder.write("empty", "");
    for (const char* name : {"old", "empty", "new"}) {
        const std::string run = std::string("lockstep run calm --seed 2 --html ") + name;
        const Answer late = shell_in(folder, "ulimit -f 8 && " + run);
        CHECK(late.code == 3);
        CHECK(says(late, "File too large"));
        CHECK(shell_in(folder, "ulimit -f 0 && " + run).code == 2);
    }
    CHECK(folder.lockstep_says("pinpoint calm --html old").code == 2);
    CHECK(folder.read("old") == old);
    CHECK(folder.read("empty").empty());
    CHECK(shell_in(folder, "ls -A").out == "empty\nold\n");
}

TEST_CASE("outputs: a read-only folder or file is refused") {
    const Folder folder;
    folder.write("old", "old");
    const std::string locked = folder.write("locked", "old");
    ::chmod(locked.c_str(), 0444);
    ::chmod((folder.path() + "/old").c_str(), 0666);
    const auto refused = [&](const std::string& name, unsigned folder_mode) {
        fs::permissions(folder.path(), fs::perms(folder_mode));
        const pid_t child = ::fork();
        if (child == 0) {
            constexpr uid_t nobody = 65'534;  // root may write anywhere
            if (::geteuid() == 0 && ::setuid(nobody) != 0) ::_exit(2);
            const std::string path = folder.path() + "/" + name;
            ::_exit(!posix::check_writable(path) && !posix::write_whole(path, "new") ? 0 : 1);
        }
        int status = -1;
        ::waitpid(child, &status, 0);
        fs::permissions(folder.path(), fs::perms::owner_all);
        CHECK(status == 0);
        CHECK(folder.read(name) == "old");
    };
    refused("old", 0555);
    refused("locked", 0777);
}

TEST_CASE("outputs: shrink tries its folder first, and tells the story even without a repro") {
    const Folder folder;
    folder.write("s.toml", loses_an_update);
    folder.write("plain", "");
    for (const char* script : {"lockstep shrink s.toml --out plain/r.toml",
                               "lockstep shrink s.toml --out plain/more/r.toml",
                               "ulimit -f 0 && lockstep shrink s.toml"}) {
        const Answer early = shell_in(folder, script);
        INFO(script << "\n" << early.out);
        CHECK(early.code == 2);
        CHECK(lines_in(early.out) == 1);
        CHECK(says(early, "the repro cannot be written"));
    }
    const Answer late =
        shell_in(folder, "ulimit -f 1 && lockstep shrink s.toml --for 100ms --out r");
    INFO(late.out);
    CHECK(late.code == 2);
    CHECK(says(late, "decisive"));
    CHECK(says(late, "the repro cannot be written"));
    CHECK(shell_in(folder, "ls -A").out == "plain\ns.toml\n");
}

TEST_CASE("outputs: compare keeps a repro that the user has edited") {
    const Folder folder;
    folder.write("s.toml", loses_an_update);
    const std::string compare =
        "compare redis --faults s.toml --seeds 2 -j1 --shrink-for 100ms --html c.html";
    folder.lockstep_says(compare);
    REQUIRE(says({0, folder.read("c-stories/redis-s.toml")}, "[repro]"));
    folder.write("c-stories/redis-s.toml", "edited");
    folder.lockstep_says(compare);
    CHECK(folder.read("c-stories/redis-s.toml") == "edited");
    CHECK(says({0, folder.read("c-stories/redis-s-2.toml")}, "[repro]"));
}

TEST_CASE("outputs: a name that is not UTF-8 gives a repro that replays, and valid reports") {
    const Folder folder;
    folder.write("caf\xe9.toml", loses_an_update);
    CHECK(folder.lockstep_says("shrink caf* --for 100ms --out r.toml").code == 0);
    CHECK(says(folder.lockstep_says("replay r.toml"), "FAILS AGAIN"));
    const Answer original = folder.lockstep_says("replay r.toml --set resource.fencing=fenced");
    INFO(original.out);
    CHECK(says(original, R"($'caf\xe9.toml')"));
    CHECK_FALSE(says(original, "No such file"));

    for (const char* command :
         {"run caf* --json 1 --html 2",
          "gate caf* --seeds 1 --corpus 1 --no-shrink --json 1 --junit 3 --summary 4",
          "lease caf* --lease 5s,9s --seeds 1 --json 1 --html 2 --csv 5"}) {
        INFO(command);
        CHECK(folder.lockstep_says(command).code == 1);
        CHECK(text::is_utf8(shell_in(folder, "cat [1-5]").out));
    }
    CHECK(text::quoted("\xe9 \xc3\xa9 \xc2!") == "\"\\\\xe9 \xc3\xa9 \\\\xc2!\"");
    const std::string escape = text::escape_stray_bytes("\xff");
    for (const std::string& bytes :
         {std::string("\x80\xbf\xc0\xff\xf4\x8f"), escape, "\xf4" + escape}) {
        CHECK(text::is_utf8(text::escape_stray_bytes(bytes)));
        CHECK(text::restore_stray_bytes(text::escape_stray_bytes(bytes)) == bytes);
    }
    CHECK(text::escape_stray_bytes("\xc3\xa9 \\xe9") == "\xc3\xa9 \\xe9");
}

}  // namespace lockstep::test::program
