// Explores, shrinks and replays with Redis and the locks of
// tests/extras/live/adapter/redis_locks.py.
#include "extras/real/sandbox/world.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <nlohmann/json.hpp>

#include <filesystem>
#include <string>
#include <utility>

namespace lockstep::test::program {
namespace {

bool can_explore_redis() {
    std::string why = sandbox::why_unavailable();
    if (shell("redis-server --version && /usr/bin/python3 -c 'import socket'").code != 0)
        why = "Redis or Python is missing";
    if (!why.empty()) skipped(why);
    return why.empty();
}

/// A project with the adapter lock.py. Temporary files go to its folder tmp.
struct LockProject : Folder {
    LockProject() {
        std::filesystem::copy(
            std::string(places::source_dir) + "/tests/extras/live/adapter/redis_locks.py",
            path() + "/lock.py");
        std::filesystem::create_directory(path() + "/tmp");
        std::filesystem::permissions(path(), std::filesystem::perms::others_exec,
                                     std::filesystem::perm_options::add);
    }
    Answer run(const std::string& arguments) const {
        Answer answer =
            shell("cd " + path() + " && TMPDIR=$PWD/tmp " + places::program + " " + arguments);
        UNSCOPED_INFO(arguments << "\n" << answer.out);
        return answer;
    }
    Answer explore(const std::string& lock, const std::string& options) const {
        return run("live redis --adapter '/usr/bin/python3 -S lock.py " + lock +
                   "' --ttl 500ms --simulate " + options);
    }
    nlohmann::json json(const std::string& name) const { return nlohmann::json::parse(read(name)); }
    bool has(const std::string& name) const { return std::filesystem::exists(path() + "/" + name); }
    void edit(const std::string& name, const std::string& from, const std::string& to) const {
        std::string text = read(name);
        const std::size_t at = text.rfind(from);
        REQUIRE(at != std::string::npos);
        write(name, text.replace(at, from.size(), to));
    }
};

/// Finds a bug that all clients have, and replays it when only some have it.
Answer replay_with_bug_only_if(const std::string& condition) {
    const LockProject project;
    project.edit("lock.py", "if __name__",
                 "if True:\n"
                 "    Mutex.acquire = Mutex.check = lambda self: True\n"
                 "if __name__");
    REQUIRE(project.explore("mutex", "--seeds 1").code == 1);
    project.edit("lock.py", "if True:", "if " + condition + ":");
    return project.run("replay .lockstep/repros/*.toml");
}

constexpr const char* wrong_lock = "remembering";
constexpr const char* first_failure = "--seeds 20 --fail-fast --jobs 1 --json a.json";

}  // namespace

TEST_CASE("seeds: shards and jobs give the same digests, and passing seeds leave no files",
          "[long]") {
    if (!can_explore_redis()) return;
    const LockProject project;
    const Answer answer =
        project.explore("mutex", "--seeds 2 --jobs 1 --json 1.json --junit 1.xml");
    CHECK(answer.code == 0);
    CHECK(says(answer, "PASSED  2 seeds"));
    const nlohmann::json seeds = project.json("1.json").at("seeds");
    REQUIRE(seeds.size() == 2);
    CHECK(seeds[0].at("digest") != seeds[1].at("digest"));

    CHECK(project.explore("mutex", "--seeds 2 --jobs 2 --json 2.json").code == 0);
    CHECK(project.json("2.json").at("seeds") == seeds);
    project.explore("mutex", "--seeds 2 --shard 1/2 --json a.json");
    project.explore("mutex", "--seeds 2 --shard 2/2 --json b.json");
    CHECK(project.run("merge b.json a.json --json all.json").code == 0);
    CHECK(project.json("all.json").at("seeds") == seeds);
    CHECK(says(project.explore("mutex", "--seed 2"), seeds[1].at("digest")));
    CHECK_FALSE(project.has(".lockstep"));
    CHECK(std::filesystem::is_empty(project.path() + "/tmp"));
}

TEST_CASE("seeds: a repro fails again, and replay names a changed program", "[long]") {
    if (!can_explore_redis()) return;
    const LockProject project;
    REQUIRE(project.explore(wrong_lock, std::string(first_failure) + " --no-shrink").code == 1);
    const nlohmann::json failure = project.json("a.json").at("failures").at(0);
    const std::string repro = failure.at("repro");
    CHECK(failure.at("repeats") == true);
    for (const char* file : {"timeline", "history", "log"}) CHECK(project.has(failure.at(file)));

    const Answer again = project.run("replay " + repro);
    CHECK(again.code == 1);
    CHECK(says(again, "clients    /usr/bin/python3 -S lock.py"));
    CHECK(says(again, "FAILS AGAIN"));
    CHECK(says(again, ", the same as in the repro"));

    project.edit("lock.py", "\"remembering\": Remembering", "\"remembering\": Mutex");
    const Answer repaired = project.run("replay " + repro);
    CHECK(says(repaired, "./lock.py has changed"));
    CHECK(says(repaired, " did not occur"));
    CHECK((repaired.code == 0 || repaired.code == 3));
}

TEST_CASE("seeds: the same programs never count as repaired", "[long]") {
    if (!can_explore_redis()) return;
    const LockProject project;
    project.edit("lock.py", "if __name__",
                 "if 'LUCKY' not in os.environ:\n"
                 "    Mutex.acquire = Mutex.check = lambda self: True\n"
                 "if __name__");
    REQUIRE(project.explore("mutex", "--seeds 1 --no-shrink").code == 1);
    const Answer lucky = shell("cd " + project.path() + " && LUCKY=1 " + places::program +
                               " replay .lockstep/repros/*.toml");
    INFO(lucky.out);
    CHECK(lucky.code == 4);
    CHECK_FALSE(says(lucky, "HELD"));
    CHECK(says(lucky, "the environment variables differ"));
}

TEST_CASE("seeds: a change that only makes a failure rarer is no repair", "[long]") {
    if (!can_explore_redis()) return;
    // No client of this seed has a limit for its wait.
    const Answer again = replay_with_bug_only_if("'LOCK_WAIT_MS' in os.environ");
    CHECK(again.code == 1);
    CHECK(says(again, "but not in the run above"));
}

TEST_CASE("seeds: a failure that now needs more than its shrunk run is no repair", "[long]") {
    if (!can_explore_redis()) return;
    // The shrunk run has only two clients.
    const Answer again = replay_with_bug_only_if("os.uname().nodename == 'client-c'");
    CHECK(again.code == 1);
    CHECK(says(again, "With the faults of --seed "));
}

TEST_CASE("seeds: exploring finds the usual mistakes, and its advice names them", "[long]") {
    if (!can_explore_redis()) return;
    for (const auto& [lock, advice] : {std::pair("deadline looks-first", "read that clock last"),
                                       {"deadline counts-from-reply", "was sent"},
                                       {"mutex late-expiry", "no client believes"},
                                       {"mutex two-step-release", "Compare "}}) {
        const LockProject project;
        // This lock first fails in seed 69, with a loss and without two holders.
        const std::string from =
            std::string_view(lock).ends_with("release") ? "--first-seed 100 " : "";
        CHECK(project.explore(lock, from + "--seeds 200 --fail-fast --json a.json").code == 1);
        INFO(project.json("a.json").at("failures").dump());
        CHECK(project.read("a.json").contains(advice));
    }
    CHECK(LockProject().explore("deadline", "--seeds 20").code == 0);
}

TEST_CASE("seeds: a release without an answer counts as the cause of a loss", "[long]") {
    if (!can_explore_redis()) return;
    const Answer answer =
        LockProject().explore("mutex two-step-release", "--first-seed 69 --seeds 1 --no-shrink");
    CHECK(says(answer, "lost-without-need"));
    CHECK(says(answer, "when another client was disturbed"));
}

TEST_CASE("seeds: a failure is shrunk, and replays twenty times", "[long]") {
    if (!can_explore_redis()) return;
    const LockProject project;
    REQUIRE(project.explore(wrong_lock, first_failure).code == 1);
    const nlohmann::json failure = project.json("a.json").at("failures").at(0);
    const std::string repro = failure.at("repro");
    CHECK(failure.at("faults").size() == 1);
    for (int run = 0; run < 20; ++run) {
        const Answer again = project.run("replay " + repro);
        CHECK(again.code == 1);
        CHECK(says(again, ", the same as in the repro"));
    }
    CHECK(project.run("shrink " + repro + " --out b.toml").code == 0);
    project.edit("b.toml", "remembering\"", "mutex\"");
    const Answer edited = project.run("replay b.toml");
    CHECK(edited.code == 0);
    CHECK(says(edited, "HELD"));
    CHECK(says(edited, "because it was edited"));
    const Answer expected =
        project.explore(wrong_lock, "--seeds 1 --first-seed " + failure.at("seed").dump() +
                                        " --expect told-late,never-told,stuck --shard 1/1");
    INFO(expected.out);
    CHECK(says(expected, "\n  expected "));
    CHECK((expected.code == 0 || expected.code == 4));  // 4: one seed may prove too little
}

TEST_CASE("seeds: a guest that is not deterministic is named, and no replay is promised") {
    if (!can_explore_redis()) return;
    const LockProject project;
    project.edit("lock.py", "if __name__",
                 "with open('runs', 'a') as runs:\n"
                 "    print('this is run', runs.tell(), flush=True)\n"
                 "    runs.write('x')\n"
                 "Mutex.acquire = Mutex.check = lambda self: True\n"
                 "if __name__");
    const Answer answer = project.explore("mutex", "--seeds 1 --json a.json");
    CHECK(answer.code == 1);
    CHECK(says(answer, "NOT DETERMINISTIC"));
    CHECK_FALSE(says(answer, "were all alike"));
    CHECK_FALSE(says(answer, "reproduce"));
    const nlohmann::json failure = project.json("a.json").at("failures").at(0);
    CHECK(failure.at("repeats") == false);
    CHECK(failure.at("again") == "");
    const Answer again = project.run("replay " + failure.at("repro").get<std::string>());
    CHECK(again.code == 4);
    CHECK(says(again, "NOT DETERMINISTIC"));
}

TEST_CASE("seeds: an adapter that does not start is said once, and is no pass") {
    if (!can_explore_redis()) return;
    const LockProject project;
    const Answer answer = project.explore("no-such-lock", "--seeds 50 --json a.json --junit a.xml");
    CHECK(answer.code == 2);
    CHECK(says(answer, "KeyError"));
    CHECK(answer.out.find("KeyError") == answer.out.rfind("KeyError"));
    CHECK(project.json("a.json").at("exit_code") == 2);
    CHECK(project.read("a.xml").contains("<error"));
}

}  // namespace lockstep::test::program
