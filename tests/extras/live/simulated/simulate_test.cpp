// `lockstep live --simulate`, with the servers and clients of tests/extras/live/adapter. The
// expected results are those that the tests there demand of the real engine.
#include "extras/real/engine/simulated/guest_environment.hpp"
#include "extras/real/engine/simulated/simulated_engine.hpp"
#include "extras/real/sandbox/world.hpp"
#include "support/posix/child.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::program::simulated {
namespace {

/// `programs` is a command that succeeds if all that the test needs is installed.
bool can_simulate(const std::string& programs = "true") {
    static const std::string why = sandbox::why_unavailable();
    if (!why.empty()) skipped(why);
    if (!why.empty()) return false;
    const bool found = shell("/usr/bin/python3 -S -c 'import socket' && " + programs).code == 0;
    if (!found) skipped("Python is missing, or this fails: " + std::string(programs));
    return found;
}

std::string python(const std::string& file_and_arguments) {
    return "/usr/bin/python3 -S " + std::string(places::source_dir) +
           "/tests/extras/live/adapter/" + file_and_arguments;
}

std::string with_toy(const std::string& client) {
    return "--server-command '" + python("toy.py server {port}") + "' " +
           (client.starts_with("wrapper") ? "--wrapper '" : "--adapter '") +
           python("toy.py " + client) + "'";
}

std::string with_redis(const std::string& lock, const std::string& service = "redis") {
    return service + " --adapter '" + python("redis_locks.py " + lock) + "'";
}

nlohmann::json report_of(const Folder& folder, const std::string& options,
                         const std::string& variables = "") {
    const Answer answer = shell("cd " + folder.path() + " && " + variables + " " + places::program +
                                " live --simulate --json report.json " + options);
    INFO(answer.out);
    REQUIRE(answer.code != 2);
    return nlohmann::json::parse(folder.read("report.json"));
}

void require_result(const std::string& subject, const std::string& situations,
                    const std::string& result) {
    const Folder folder;
    const nlohmann::json report = report_of(folder, subject + " --situation " + situations);
    INFO(subject << "\n" << report.dump());
    CHECK(report.at("simulated") == true);
    REQUIRE_FALSE(report.at("situations").empty());
    for (const auto& row : report.at("situations")) {
        CHECK(row.at("result") == result);
        if (result != "passed" && result != "blocks") CHECK(row.at("repeats") == true);
    }
}

std::vector<std::string> digests_in(const nlohmann::json& report) {
    std::vector<std::string> digests;
    for (const auto& trial : report.at("situations").at(0).at("trials"))
        digests.push_back(trial.at("digest"));
    return digests;
}

}  // namespace

TEST_CASE("simulate: a user's server and adapters get the verdicts of the real engine") {
    if (!can_simulate()) return;
    require_result(with_toy("adapter"), "holder-paused,holder-cut-off,server-restarted", "passed");
    require_result(with_toy("adapter no-lock"), "calm", "two-holders");
    require_result(with_toy("adapter trusts-old-grant"), "reply-delayed:acquire-1", "two-holders");
}

TEST_CASE("simulate: a check that follows a grant at once counts as later than that grant") {
    if (!can_simulate("command -v flock")) return;
    const Folder folder;
    // Each waiter takes the lock after 3 s. The holder's lease is old then, so only the one check
    // between that grant and its release can show the overlap.
    folder.write("client", "flock -w 3 $LOCK_FILE $1 || exec $1");
    const nlohmann::json report =
        report_of(folder, "file --wrapper 'sh client {job}' --situation long-hold");
    CHECK(report.at("situations").at(0).at("result") == "two-holders");
}

TEST_CASE("simulate: the job of a wrapper is told, or outlives it") {
    if (!can_simulate("setpriv --version")) return;
    require_result(with_toy("wrapper {job}"), "calm,wrapper-killed", "passed");
    require_result(with_toy("wrapper {job} orphan"), "wrapper-killed", "never-told");
}

TEST_CASE("simulate: a wrong clock needs no library, and a lock in a file no server") {
    if (!can_simulate("command -v redis-server flock")) return;
    require_result(with_redis("by-client-clock"), "clock-ahead", "two-holders");
    require_result("file --wrapper 'flock {file} {job}'", "calm", "passed");
}

TEST_CASE("simulate: a library's failed assertion shows, even if the adapter catches it") {
    if (!can_simulate("true")) return;
    const auto row_of = [](const std::string& client) -> nlohmann::json {
        const Folder folder;
        return report_of(folder, with_toy(client) + " --situation long-hold")
            .at("situations")
            .at(0);
    };
    const nlohmann::json thrown = row_of("adapter impatient");
    CHECK(thrown.at("result") == "crashed");
    CHECK(thrown.at("advice").get<std::string>().contains("hides the bug"));
    const std::string caught = row_of("adapter impatient catches-all").at("text");
    CHECK(caught.contains("no wait outlasts a lease"));
}

TEST_CASE("simulate: each kind of fault catches its flaw", "[long]") {
    if (!can_simulate("command -v redis-server")) return;
    require_result(with_toy("adapter drops-any"), "late-release", "released-anothers-lock");
    require_result(with_toy("adapter no-deadline"), "holder-cut-off", "told-late");
    require_result(with_toy("adapter fragile"), "connection-reset,reply-lost:acquire-1", "crashed");
    require_result(with_toy("adapter no-expiry") + " --no-lease", "holder-paused", "blocks");
    require_result(with_redis("queue looks-at-one"), "waiter-killed", "two-holders");
    require_result(with_redis("listening listens-late"), "waiter-reply-delayed:handover-1",
                   "left-unused");
    require_result(with_redis("mutex no-reconnect"), "outage-cut-off,outage-killed", "stuck");
    require_result(with_redis("redlock needs-all", "redlock"), "minority-killed", "stuck");
    require_result(with_redis("failover asks-once", "redis-failover"), "leader-killed", "stuck");
    require_result(with_redis("mutex"), "outage-cut-off,outage-paused,reply-lost,clock-behind",
                   "passed");
}

TEST_CASE("simulate: the seed alone decides a run, and the printed command repeats it") {
    if (!can_simulate()) return;
    const Folder folder;
    const std::string options = with_toy("adapter") + " --situation calm";
    const nlohmann::json both = report_of(folder, options + " --seed 7 --runs 2");
    const std::vector<std::string> digests = digests_in(both);
    REQUIRE(digests.size() == 2);
    CHECK(digests[0] != digests[1]);
    const nlohmann::json& row = both.at("situations").at(0);
    CHECK(row.at("trials").at(1).at("seed") == 8);
    CHECK(row.at("again").get<std::string>().ends_with("--simulate --situation calm --seed 7"));

    std::filesystem::create_directory(folder.path() + "/a-folder-with-a-much-longer-name");
    const std::string elsewhere =
        "TMPDIR=$PWD/a-folder-with-a-much-longer-name SSH_TTY=/dev/pts/9 GITHUB_RUN_ID=12";
    CHECK(digests_in(report_of(folder, options + " --seed 8", elsewhere)) ==
          std::vector{digests[1]});
}

TEST_CASE("simulate: a failure that differs in its second run is not promised to repeat") {
    if (!can_simulate()) return;
    const Folder folder;
    // Each start leaves a mark outside the sandbox's folder, and prints all marks.
    folder.write("client", "echo x >> marks; cat marks; exec " + python("toy.py adapter no-lock"));
    const Answer answer =
        folder.lockstep_says("live --simulate --situation calm --server-command '" +
                             python("toy.py server {port}") + "' --adapter 'sh client'");
    INFO(answer.out);
    CHECK(answer.code == 1);
    CHECK(says(answer, "two-holders, but a second run differed"));
    CHECK(says(answer, "try again"));
    CHECK_FALSE(says(answer, "reproduce"));
    CHECK(says(answer, "The first difference:"));
}

TEST_CASE("simulate: a call that the sandbox lacks is reported") {
    if (!can_simulate("command -v perl")) return;
    const Folder folder;
    // No kernel implements call 184.
    const auto run = [&](const std::string& then) {
        folder.write("client", "perl -e 'syscall(184)'; " + then);
        return folder.lockstep_says(
            "live file --simulate --situation calm --wrapper 'sh client {job}'");
    };
    const Answer passed = run("exec flock $LOCK_FILE $1");
    INFO(passed.out);
    CHECK(passed.code == 0);
    CHECK(says(passed, "needed what the sandbox lacks"));
    const Answer failed = run("exit 3");
    INFO(failed.out);
    CHECK(failed.code == 2);
    CHECK(says(failed, "The cause may be what the sandbox lacks"));
    folder.write("server", "#!/bin/sh\n[ $1 = --version ] || exec sh " + folder.path() + "/client");
    REQUIRE(shell("chmod +x " + folder.path() + "/server").code == 0);
    for (const std::string subject :
         {"file --wrapper 'sh client {job}'", "redis --server ./server"}) {
        const Answer explored = folder.lockstep_says("live " + subject + " --simulate --seeds 2");
        INFO(explored.out);
        CHECK(explored.code == 2);
        CHECK(says(explored, "The cause may be what the sandbox lacks"));
    }
}

TEST_CASE("simulate: a client that spins ends the test with its name") {
    if (!can_simulate()) return;
    const Folder folder;
    std::filesystem::create_directory(folder.path() + "/world");
    real::Setup setup;
    setup.server = real::server_kind("file");
    setup.command = "i=0; while :; do i=$((i + 1)); done";
    real::Simulation simulation{1, folder.path() + "/world", folder.path() + "/log"};
    simulation.longest_computation = milliseconds(200);
    posix::Child::function([&] {
        try {
            const auto engine = real::make_simulated_engine(setup, simulation);
            engine->start_client(0, {});
            while (engine->now() < seconds(10).ns) engine->wait_until(seconds(10).ns);
        } catch (const real::Refusal& refusal) {
            folder.write("error", refusal.what());
        }
        return 0;
    }).wait();
    INFO(folder.read("error"));
    CHECK(folder.read("error").contains("client-a"));
}

TEST_CASE("simulate: nothing remains after kill -9") {
    if (!can_simulate()) return;
    const Folder folder;
    // Guests know only simulated ids, so the processes are found by the path of their script.
    folder.write("client",
                 "[ $# = 0 ] && setsid sh $0 detached &\n: > began$1\nwhile :; do sleep 1; done\n");
    const Answer left =
        shell("cd " + folder.path() + " && mkdir left\nTMPDIR=$PWD/left " + places::program +
              " live file --simulate --situation calm --patience 10h --adapter \"sh $PWD/client\""
              " > output 2>&1 &\n"
              "remains() { ls left; grep -ls \"$PWD/clien[t]\" /proc/[0-9]*/cmdline; }\n"
              "for i in $(seq 1200); do [ -e begandetached ] && break; sleep 0.05; done\n"
              "[ $(remains | wc -l) -ge 4 ] && echo running\n"
              "kill -9 $!; wait $! 2> /dev/null\n"
              "for i in $(seq 1200); do [ -z \"$(remains)\" ] && break; sleep 0.05; done\n"
              "remains");
    CHECK(left.out == "running\n");
}

TEST_CASE("simulate: guests get no variable that differs between two shells") {
    const auto has = [](const std::string& entry) {
        const std::vector<std::string> all = real::users_environment("node");
        return std::ranges::contains(all, entry);
    };
    for (const auto& [name, is_kept] : {std::pair{"WINDOWID", false},
                                        {"CI_JOB_OF_LOCKSTEP", false},
                                        {"WINDOW_MS", true},
                                        {"TERMINATION_GRACE_MS", true},
                                        {"NODE_NAME", true},
                                        {"CI_LOCK_MODE", true}}) {
        ::setenv(name, "1", 1);
        CHECK(has(std::string(name) + "=1") == is_kept);
        ::unsetenv(name);
    }
}

TEST_CASE("simulate: a command gets each variable that it names") {
    ::setenv("CI_JOB_LOCKSTEP_DIR", "/here", 1);
    const auto gets_it = [](const std::string& command) {
        const std::vector<std::string> all = real::users_environment("/sandbox/a", command);
        return std::ranges::contains(all, "CI_JOB_LOCKSTEP_DIR=/here");
    };
    CHECK(gets_it("node $CI_JOB_LOCKSTEP_DIR/lock.js"));
    CHECK(gets_it("echo $$ ${CI_JOB_LOCKSTEP_DIR}"));
    CHECK_FALSE(gets_it("echo CI_JOB_LOCKSTEP_DIR $CI_JOB_LOCKSTEP_DIRS ${ $"));
    ::unsetenv("CI_JOB_LOCKSTEP_DIR");
}

TEST_CASE("simulate: files that runs share change no run of PostgreSQL", "[long]") {
    real::Setup setup;
    setup.server = real::server_kind("postgres");
    const auto program = real::find_program(*setup.server, "");
    if (!program) skipped(program.error().message);
    if (!program || !can_simulate()) return;
    setup.server_program = program.value();
    const Folder folder;
    std::filesystem::permissions(folder.path(), std::filesystem::perms::others_exec,
                                 std::filesystem::perm_options::add);
    const auto digest_of = [&](const std::string& name) {
        const std::string path = folder.path() + "/" + name;
        std::filesystem::create_directory(path);
        posix::Child::function([&] {
            const auto engine = real::make_simulated_engine(setup, {5, path, path + ".log"});
            engine->start_servers();
            while (!engine->are_servers_ready())
                engine->wait_until(engine->now() + milliseconds(20).ns);
            folder.write(name + ".digest", std::to_string(engine->world().digest()));
            return 0;
        }).wait();
        CHECK(!folder.read(name + ".log").contains("creating subdirectories"));
        return folder.read(name + ".digest");
    };
    const std::string alone = digest_of("alone");
    REQUIRE_FALSE(alone.empty());
    setup.store = folder.path() + "/store";
    CHECK(digest_of("first") == alone);
    CHECK(std::filesystem::exists(setup.store));
    CHECK(digest_of("second") == alone);
}

TEST_CASE("simulate: a cluster of lockstepd forms, loses its leader and restarts", "[long]") {
    const std::string control = std::string(places::build_dir) + "/lockstepctl";
    if (!can_simulate("test -x " + control)) return;
    const std::string subject = "lockstepd-cluster --wrapper '" + control +
                                " --server {servers} lock --lease {ttl_ms}ms {lock} -- {job}'";
    require_result(subject, "leader-killed,server-restarted,step-killed:release-1", "passed");
    const Answer real = Folder().lockstep_says("live " + subject + " --situation leader-killed");
    INFO(real.out);
    CHECK((real.code == 0 || says(real, "the machine stalled")));
}

}  // namespace lockstep::test::program::simulated
