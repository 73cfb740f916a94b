// `lockstep live --adapter` with waiters, outages, clusters, clocks and other kinds of lock. The
// adapters are those of redis_locks.py and other_locks.py. A case without its server is skipped.
#include "extras/real/sandbox/world.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <nlohmann/json.hpp>

#include <cstddef>
#include <string>
#include <vector>

namespace lockstep::test::program {
namespace {

struct LockCase {
    std::string service;
    std::string lock;  ///< the arguments of the adapter
    std::string situations;
    std::string results;  ///< each situation must have one of these
    std::string options = {};
    std::string advice = {};  ///< a part of it
};

std::string adapter_of(const std::string& service, const std::string& lock) {
    return "/usr/bin/python3 -S " + std::string(places::source_dir) +
           "/tests/extras/live/adapter/" +
           (service.starts_with("red") ? "redis_locks.py " : "other_locks.py ") + lock;
}

bool can_run_python() {
    const bool found = shell("/usr/bin/python3 -c 'import socket'").code == 0;
    if (!found) skipped("Python is missing");
    return found;
}

/// `lockstep check` must find two holders in the same trials.
void compare_with_check(const Folder& folder, const nlohmann::json& trial) {
    const std::string result = trial.at("result");
    const bool overlaps =
        result == "two-holders" || result == "told-late" || result == "never-told";
    if (!overlaps && result != "passed") return;
    // `check` also objects to tokens that a restarted server has forgotten.
    if (trial.at("text").get<std::string>().ends_with("began anew with the server")) return;
    const Answer checked = folder.lockstep_says("check " + trial.at("history").get<std::string>());
    INFO(checked.out);
    CHECK(checked.code == (overlaps ? 1 : 0));
}

/// Cases in real time mostly wait, so several run at once.
void require_lock_results(const std::vector<LockCase>& cases, bool is_real = false) {
    if (!can_run_python()) return;
    is_real = is_real || !sandbox::why_unavailable().empty();
    const Folder folder;
    for (std::size_t i = 0; i < cases.size(); ++i) {
        const LockCase& one = cases[i];
        folder.write(std::to_string(i) + ".sh",
                     std::string(places::program) + " live " + one.service + " --adapter '" +
                         adapter_of(one.service, one.lock) +
                         (is_real ? "' " : "' --simulate --parallel 1 ") + one.options +
                         (one.situations.empty() ? "" : " --situation " + one.situations) +
                         " --json $0.json > $0.out 2>&1\n");
    }
    shell("cd " + folder.path() + " && ls *.sh | sort -n | xargs -n 1 -P " + (is_real ? "6" : "1") +
          " sh");
    for (std::size_t i = 0; i < cases.size(); ++i) {
        const std::string out = folder.read(std::to_string(i) + ".sh.out");
        INFO(out);
        if (out.contains("is not installed") ||
            out.contains("cannot be run here: it is about wrong clocks")) {
            skipped(out);
            continue;
        }
        const auto report = nlohmann::json::parse(folder.read(std::to_string(i) + ".sh.json"));
        CHECK(report.at("error") == "");
        CHECK_FALSE(report.at("situations").empty());
        for (const auto& row : report.at("situations")) {
            // That is the right answer on such a machine, and it is not a pass.
            if (row.at("text").get<std::string>().find("the machine stalled") != out.npos) continue;
            CHECK(cases[i].results.contains(row.at("result").get<std::string>()));
            CHECK(row.at("advice").get<std::string>().find(cases[i].advice) != out.npos);
            for (const auto& trial : row.at("trials")) compare_with_check(folder, trial);
        }
    }
}

/// Runs situations one after another. `first` is a command that each client runs before the lock
/// of other_locks.py, with the number of its start in $n.
Answer live_with_starts(const Folder& folder, const std::string& first,
                        const std::string& situations) {
    folder.write("client", "n=1; until mkdir start$n 2> /dev/null; do n=$((n + 1)); done\n" +
                               first + "\nexec " + adapter_of("file", "flock") + "\n");
    return folder.lockstep_says(
        "live file --adapter 'sh client' --parallel 1 --json r.json --junit r.xml --situation " +
        situations);
}

}  // namespace

TEST_CASE("adapter-kinds: semaphores, readers and files are judged by their own rules", "[long]") {
    require_lock_results(
        {
            {"redis", "semaphore", "calm", "passed", "--permits 2"},
            {"redis", "semaphore one-too-many", "calm", "two-holders", "--permits 2"},
            {"file", "flock", "calm", "passed", "--read-write"},
            {"redis", "read-write ignores-readers", "calm", "two-holders", "--read-write"},
            {"redis", "mutex lazy-release", "calm", "left-unused", "", "must free the lock"},
            {"redlock", "redlock", "calm", "passed"},
            {"redis-failover", "failover", "calm", "passed"},
        },
        true);
}

TEST_CASE("adapter-kinds: clocks, keepalives, outages and steps work in real time, too", "[long]") {
    require_lock_results(
        {
            {"redis", "by-client-clock", "clock-ahead", "two-holders", "--expect clock-ahead"},
            {"redis", "mutex", "clock-behind,outage-killed,outage-paused,step-shut-down:acquire-1",
             "passed"},
            {"redlock", "redlock", "holder-in-minority", "passed"},
            {"postgres", "keepalive", "holder-cut-off", "passed"},
        },
        true);
}

TEST_CASE("adapter-kinds: a late renewal must leave the next holder alone", "[long]") {
    const std::string late = "holder-paused,holder-cut-off,request-delayed:check-1";
    require_lock_results({
        {"redis", "mutex renews-any no-timeout", late, "lost-without-need", "",
         "another client was disturbed"},
        {"redis", "mutex no-timeout", late, "passed"},
        {"redis", "one-lease", "holder-paused,holder-cut-off", "passed", "--no-renewal"},
    });
}

TEST_CASE("adapter-kinds: errors without a fault are named") {
    if (!can_run_python()) return;
    const Answer answer =
        Folder().lockstep_says("live redis --ttl 60s --situation calm --adapter '" +
                               adapter_of("redis", "mutex raises") + "'");
    INFO(answer.out);
    if (says(answer, "is not installed")) {
        skipped(answer.out);
        return;
    }
    CHECK(answer.code == 0);
    CHECK(says(answer, "without any fault"));
    CHECK(says(answer, "the lock is taken"));
}

TEST_CASE("adapter-kinds: each situation with waiters or clocks catches a flaw", "[long]") {
    const std::string robbed = "two-holders lost-without-need";
    require_lock_results({
        {"redis", "queue looks-at-one", "waiter-gives-up,waiter-killed,waiter-expired",
         "two-holders", "", "A waiter left"},
        {"redis", "listening listens-late",
         "waiter-request-delayed:handover-2,waiter-reply-delayed:handover-1", "left-unused"},
        {"redis", "mutex cleans-up-any", "waiter-request-lost:wait-1,waiter-reply-lost:wait-1",
         robbed},
        {"redis", "one-lease counts-from-reply no-timeout", "waiter-reply-delayed:wake-1",
         "two-holders", "--no-renewal"},
        {"redis", "one-lease spins counts-from-reply no-timeout", "waiter-reply-delayed:wake-1",
         "two-holders", "--no-renewal"},
        {"redis", "one-lease spins no-timeout", "waiter-reply-delayed:wake-1", "passed",
         "--no-renewal"},
        {"redis", "resending no-timeout", "reply-delayed:acquire-1", "two-holders", "--no-renewal"},
        {"redis", "mutex late-token no-timeout", "request-delayed:acquire-2", "bad-token"},
        {"redis", "one-lease never-stops", "long-hold", "two-holders", "--no-renewal"},
        {"redis", "by-client-clock", "clock-ahead,clock-behind", "two-holders", "", "wall clocks"},
        {"redis", "one-lease", "waiter-killed,waiter-expired", "did-not-hit", "--no-renewal",
         "a holder that renews"},
        {"redis", "queue immortal-waiters no-timeout", "waiter-reply-delayed:wait-1", "did-not-hit",
         "--patience 5s"},
        {"redis", "read-write one-entry", "readers-share", robbed, "--read-write"},
        {"redis", "read-write immortal-readers", "reader-killed", "stuck",
         "--read-write --patience 5s"},
        {"file", "stale", "two-waiters", "two-holders"},
        {"file", "marker", "holder-killed", "stuck", "--patience 4s", "raise --patience"},
    });
}

TEST_CASE("adapter-kinds: each situation with outages or clusters catches a flaw", "[long]") {
    const std::string soon = "--patience 8s";
    require_lock_results({
        {"redis", "mutex no-reconnect", "outage-cut-off,outage-killed,outage-paused", "stuck",
         soon},
        {"redis", "remembering", "outage-cut-off,outage-killed,outage-paused",
         "never-told two-holders", soon},
        {"redis-failover", "failover asks-once", "leader-killed,leader-paused", "stuck",
         "--patience 15s", "sentinels"},
        {"redlock", "redlock needs-all", "minority-killed", "stuck", soon, "majority"},
        {"redlock", "redlock no-timeout", "minority-paused", "stuck", soon},
        {"redlock", "redlock one-vote-renews", "holder-in-minority", "never-told told-late", "",
         "majority"},
        {"postgres", "memory", "connection-reset", "never-told", "", "Ask that session"},
    });
}

TEST_CASE("adapter-kinds: correct locks of each kind pass", "[long]") {
    const std::string waiters = "waiter-gives-up,waiter-killed,waiter-expired";
    require_lock_results({
        {"redis", "mutex",
         "outage-cut-off,outage-killed,outage-paused,two-waiters,reply-delayed:check-1", "passed"},
        {"redis", "mutex", "clock-ahead,clock-behind", "passed"},
        {"redis", "queue", waiters, "passed"},
        {"redis", "mutex backs-off", "calm,waiter-reply-delayed", "passed"},
        {"redis", "listening",
         "waiter-request-delayed:handover-2,waiter-reply-delayed:handover-1,waiter-reply-lost:wake-"
         "1",
         "passed"},
        {"redis", "one-lease", "long-hold,waiter-paused,late-release,waiter-request-delayed",
         "passed", "--no-renewal"},
        {"redis", "semaphore", "holder-paused,late-release,outage-killed", "passed", "--permits 3"},
        {"redis", "read-write", "readers-share,reader-killed,holder-paused", "passed",
         "--read-write"},
        {"redlock", "redlock", "minority-killed,minority-paused,holder-in-minority", "passed"},
        {"redis-failover", "failover", "minority-killed,leader-killed", "passed"},
        {"file", "flock", "waiter-killed,holder-killed", "passed"},
        {"postgres", "keepalive", "holder-cut-off", "passed"},
    });
}

TEST_CASE("adapter-kinds: a lock moves in clusters of etcd and ZooKeeper", "[long]") {
    const Folder folder;
    const auto passes = [&](const std::string& needs, const std::string& arguments) {
        if (shell(needs).code != 0) {
            skipped("this fails: " + std::string(needs));
            return;
        }
        const Answer answer = folder.lockstep_says("live " + arguments + " --situation calm");
        INFO(answer.out);
        CHECK((says(answer, "PASSED  1 situation") || says(answer, "the machine stalled")));
    };
    passes("command -v etcd && command -v etcdctl",
           "etcd-cluster --wrapper 'etcdctl --endpoints {servers} lock {lock} -- {job}'");
    passes(
        "command -v java && ls /usr/share/java/zookeeper.jar && /usr/bin/python3 -c 'import kazoo'",
        "zookeeper-cluster --ttl 6s --adapter '/usr/bin/python3 " +
            std::string(places::source_dir) + "/examples/adapters/kazoo_lock.py SUSPENDED LOST'");
}

TEST_CASE("adapter-kinds: a control that does not start excuses no second holder", "[long]") {
    if (!can_run_python()) return;
    const Folder folder;
    folder.write("client", "case $FAKETIME in +0 | +0.0* | +0s) exit 1;; esac\nexec " +
                               adapter_of("redis", "by-client-clock") + "\n");
    const Answer answer =
        folder.lockstep_says("live redis --adapter 'sh client' --situation clock-ahead");
    INFO(answer.out);
    if (says(answer, "is not installed") || says(answer, "cannot be run here")) {
        skipped(answer.out);
        return;
    }
    CHECK(says(answer, "trying clock-ahead again"));
    CHECK(answer.code == 1);
    CHECK(says(answer, "two-holders"));
}

TEST_CASE("adapter-kinds: a slow hand-over that does not repeat is marked", "[long]") {
    if (!can_run_python()) return;
    const Folder folder;
    // In the first try, one client hears each word late.
    const Answer answer = live_with_starts(
        folder,
        "[ $n = 5 ] && { while read verb; do [ $verb = acquire ] && sleep 3; echo $verb; done | " +
            adapter_of("file", "flock") + "; exit; }",
        "calm --max-idle 1s");
    INFO(answer.out);
    CHECK(answer.code == 0);
    CHECK(says(answer, "passed, but only in a second try"));
    CHECK(nlohmann::json::parse(folder.read("r.json")).at("situations").at(0).at("repeats") ==
          false);
}

TEST_CASE("adapter-kinds: a failed start is tried again, and the result says what was not tested") {
    if (!can_run_python()) return;
    const Folder folder;
    // The survey has the first three clients.
    const Answer answer = live_with_starts(folder, "[ $n = 4 ] && exit 1", "calm --verbose");
    INFO(answer.out);
    CHECK(answer.code == 0);
    CHECK(says(answer, "trying calm again"));
    CHECK(says(answer, "1 of 1 done: calm"));
    CHECK(says(answer,
               "not exercised\n             12 other situations; networks, servers and clocks"));
    CHECK(says(answer, "file operations (--simulate)"));
}

TEST_CASE("adapter-kinds: a slow start is tried again", "[long]") {
    if (!can_run_python()) return;
    const Folder folder;
    const Answer answer = live_with_starts(folder, "[ $n = 6 ] && sleep 999", "calm,holder-killed");
    INFO(answer.out);
    CHECK(answer.code == 0);
    CHECK(says(answer, "trying holder-killed again"));
    CHECK(says(answer, "PASSED  2 situations"));
}

TEST_CASE("adapter-kinds: finished results outlive a later trial that does not work", "[long]") {
    if (!can_run_python()) return;
    for (const bool is_nonsense : {false, true}) {
        const Folder folder;
        const Answer answer = live_with_starts(
            folder, is_nonsense ? "[ $n -ge 6 ] && echo lockstep: hello" : "[ $n -ge 6 ] && exit 1",
            "calm,holder-killed");
        INFO(answer.out);
        CHECK(answer.code == (is_nonsense ? 2 : 4));
        CHECK(says(answer, "held       in 1 situation"));
        const auto report = nlohmann::json::parse(folder.read("r.json"));
        CHECK(report.at("exit_code") == answer.code);
        CHECK(report.at("situations").at(0).at("result") == "passed");
        CHECK(folder.read("r.xml").contains("errors=\"1\""));
    }
}

TEST_CASE("adapter-kinds: a failure that does not repeat is marked, and still fails", "[long]") {
    if (!can_run_python()) return;
    const Folder folder;
    const Answer answer = live_with_starts(folder, "[ $n = 5 ] && LOCK_FILE=$PWD/other", "calm");
    INFO(answer.out);
    CHECK(answer.code == 1);
    CHECK(says(answer, "two-holders, but not in a second try"));
    CHECK(nlohmann::json::parse(folder.read("r.json")).at("situations").at(0).at("repeats") ==
          false);
}

TEST_CASE("adapter-kinds: the command for a failure of some runs repeats all runs", "[long]") {
    if (!can_run_python()) return;
    const Folder folder;
    const Answer answer =
        live_with_starts(folder, "[ $n = 5 ] && LOCK_FILE=$PWD/other", "calm --runs 2");
    INFO(answer.out);
    CHECK(says(answer, "two-holders in 1 of 2"));
    CHECK(says(answer, "--situation calm --runs 2"));
}

TEST_CASE("adapter-kinds: a long stack trace does not hide its error") {
    const Folder folder;
    folder.write("client",
                 "exec >&2; echo 'no such table'; printf '\\tat frame %s.\\n' $(seq 40)\n");
    const Answer answer = folder.lockstep_says("live file --adapter 'sh client' --situation calm");
    INFO(answer.out);
    CHECK(answer.code == 2);
    for (const char* line : {"no such table", " at frame 1.", "...", " at frame 40."})
        CHECK(says(answer, line));
    CHECK_FALSE(says(answer, "at frame 20."));
}

TEST_CASE("adapter-kinds: the job of a wrapper is the program that has handed over", "[long]") {
    const Folder folder;
    folder.write("first", "#!/bin/bash\ntouch " + folder.path() + "/used\nexec -a \"$0\" " +
                              places::program + "\n");
    const Answer answer = shell(
        "cd " + folder.path() + " && chmod +x first && LOCKSTEP_FIRST_PROGRAM=$PWD/first " +
        places::program + " live file --wrapper 'flock {file} {job}' --situation calm && ls used");
    INFO(answer.out);
    CHECK(answer.code == 0);
}

TEST_CASE("adapter-kinds: Consul gets no fixed port, and no setting that it does not know") {
    for (const std::string version : {"1.7.3", "1.13.9", "1.14.0", "1.20.1", "2.0.0"}) {
        const Folder folder;
        folder.write(
            "consul",
            "#!/bin/sh\n[ $1 = version ] && exec echo Consul v" + version +
                "\nfor word; do case $word in -config-file=*) cat ${word#*=};; esac; done\n");
        shell("chmod +x " + folder.path() + "/consul");
        const Answer answer =
            folder.lockstep_says("live consul --server consul --adapter cat --situation calm");
        INFO(answer.out);
        CHECK(says(answer, R"("serf_wan": -1)"));
        CHECK(says(answer, R"("grpc_tls": -1)") == (version != "1.7.3" && version != "1.13.9"));
    }
}

TEST_CASE("adapter-kinds: options that do not fit together are refused") {
    refuses("live file --adapter cat --permits 2 --read-write", "expected one kind of lock");
    refuses("live file --adapter cat --permits 2 --no-renewal", "without --permits");
    refuses("live file --adapter cat --permits 0", "--permits");
    refuses("live file --adapter cat --situation holder-cut-off", "cannot be run here");
    refuses("live file --adapter cat --situation readers-share", "--read-write");
    refuses("live file --adapter cat --server /bin/true", "have no server");
    refuses("live redis --adapter cat --situation reply-lost:wait-1", "waiter-reply-lost:wait-1");
    refuses("live redis --no-renewal", "expected either --adapter");
    refuses("live redlock", "add --adapter");
}

}  // namespace lockstep::test::program
