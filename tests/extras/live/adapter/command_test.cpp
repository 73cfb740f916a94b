// `lockstep live --adapter` and `--wrapper`, with the server and the clients of toy.py. The tests
// with toy.py are skipped without Python.
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <nlohmann/json.hpp>

#include <cstddef>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <vector>

namespace lockstep::test::program {
namespace {

bool has_toy() {
    const bool found = shell("/usr/bin/python3 -c 'import socket' && setpriv --version").code == 0;
    if (!found) skipped("Python or setpriv is missing");
    return found;
}

std::string toy(const std::string& arguments) {
    return "/usr/bin/python3 -S " + std::string(places::source_dir) +
           "/tests/extras/live/adapter/toy.py " + arguments;
}

std::string live_with_toy(const std::string& options) {
    return std::string(places::program) + " live --server-command '" + toy("server {port}") + "' " +
           options;
}

struct ToyCase {
    std::string client;  ///< the arguments of toy.py
    std::string situation;
    std::string result;
    std::string options = {};
};

/// The cases mostly wait, so all run at once.
void require_results(const std::vector<ToyCase>& cases) {
    const Folder folder;
    std::string script = "cd " + folder.path() + "\n";
    for (std::size_t i = 0; i < cases.size(); ++i) {
        const ToyCase& one = cases[i];
        // An expected failure needs neither a second try nor a search for its cause.
        const bool fails =
            one.result != "passed" && one.result != "blocks" && one.result != "did-not-hit";
        const std::string expect =
            fails ? " --expect " + one.situation.substr(0, one.situation.find(':')) : "";
        script += live_with_toy(one.client.starts_with("wrapper") ? "--wrapper '" : "--adapter '") +
                  toy(one.client) + "' --situation " + one.situation + " " + one.options + expect +
                  " --json " + std::to_string(i) + ".json &\n";
    }
    const Answer all = shell(script + "wait");
    INFO(all.out);
    for (std::size_t i = 0; i < cases.size(); ++i) {
        const auto report = nlohmann::json::parse(folder.read(std::to_string(i) + ".json"));
        REQUIRE_FALSE(report.at("situations").empty());
        for (const auto& row : report.at("situations")) {
            INFO(cases[i].client << ": " << row.dump());
            CHECK(std::filesystem::exists(folder.path() + "/" +
                                          row.at("timeline").get<std::string>()));
            // That is the right answer on such a machine, and it is not a pass.
            if (row.at("text").get<std::string>().contains("the machine stalled")) continue;
            CHECK(row.at("result") == cases[i].result);
        }
    }
}

}  // namespace

TEST_CASE("adapter: wrong clients fail, and correct ones pass", "[long]") {
    if (!has_toy()) return;
    require_results({
        {"adapter", "calm,holder-paused,holder-cut-off,late-release,server-restarted", "passed"},
        {"wrapper {job}", "calm,wrapper-killed", "passed"},
        {"adapter no-lock", "calm", "two-holders"},
        {"adapter drops-any", "late-release", "released-anothers-lock"},
        {"adapter trusts-old-grant", "reply-delayed:acquire-1", "two-holders"},
        {"adapter direct", "calm", "did-not-hit"},
        {"wrapper {job} orphan", "wrapper-killed", "never-told"},
    });
}

TEST_CASE("adapter: each situation catches a flaw", "[long]") {
    if (!has_toy()) return;
    require_results({
        {"adapter same-token", "calm", "bad-token"},
        {"adapter no-renewal", "long-hold", "lost-without-need"},
        {"adapter deaf no-deadline", "holder-paused,server-restarted", "never-told"},
        {"adapter retakes no-deadline", "holder-paused-free", "never-told"},
        {"adapter trusts-old-grant", "waiter-paused", "two-holders"},
        {"adapter no-deadline", "holder-cut-off,request-delayed:renew-1", "told-late"},
        {"adapter no-expiry", "holder-killed", "stuck"},
        {"adapter no-expiry", "holder-paused", "did-not-hit"},
        {"adapter no-expiry no-renewal no-deadline", "long-hold", "did-not-hit"},
        {"adapter no-expiry", "holder-paused", "blocks", "--no-lease"},
        {"adapter fragile", "connection-reset,waiter-reset,reply-lost:acquire-1", "crashed"},
        {"adapter drops-any", "request-delayed:release-1", "released-anothers-lock"},
        {"adapter optimist", "request-lost:acquire-1", "two-holders"},
        {"adapter optimist slow trusts-old-grant", "waiter-reset", "two-holders", "--ttl 4s"},
        {"wrapper {job} no-deadline", "holder-cut-off", "told-late"},
    });
}

TEST_CASE("adapter: correct clients pass all other situations", "[long]") {
    if (!has_toy()) return;
    require_results({
        {"adapter",
         "long-hold,holder-paused-free,waiter-paused,holder-killed,connection-reset,waiter-reset,"
         "request-delayed,reply-delayed,request-lost,reply-lost",
         "passed"},
        {"wrapper {job}", "holder-paused,waiter-paused,holder-cut-off", "passed", "--ttl 5s"},
    });
}

TEST_CASE("adapter: a failure is reported for people and for CI, and can be expected", "[long]") {
    if (!has_toy()) return;
    const Folder folder;
    // With this TTL, no stall of the machine matters.
    const std::string test = "cd " + folder.path() + " && " +
                             live_with_toy("--adapter '" + toy("adapter no-lock") +
                                           "' --ttl 60s --situation calm --junit report.xml");
    const Answer failed = shell(test);
    INFO(failed.out);
    CHECK(failed.code == 1);
    CHECK(says(failed,
               "calm: two-holders\n  happened   client-b was granted the lock while client-a"));
    CHECK(says(failed, "--ttl 60000ms --situation calm\n"));
    CHECK(folder.read("report.xml").contains("<failure"));
    CHECK(folder.lockstep_says("check .lockstep/live/server-1/calm.jsonl").code == 1);
    CHECK(shell(test + " --expect calm=two-holders").code == 0);
    CHECK(!folder.read("report.xml").contains("<failure"));
}

TEST_CASE("adapter: a client or server that does not work is named, with its last lines") {
    if (!has_toy()) return;
    const Folder folder;
    const auto fails = [&](const std::string& command, const std::string& because) {
        const Answer answer = shell("cd " + folder.path() + " && " + command + " --situation calm");
        INFO(answer.out);
        CHECK(answer.code == 2);
        CHECK(says(answer, because));
        CHECK(says(answer, "last words"));
    };
    const auto adapter = [](const std::string& script) {
        return live_with_toy("--adapter 'printf \"last %s\\n\" words; " + script + "'");
    };
    fails(adapter("exit 3"), "ended with exit code 3 before it printed `lockstep: ready`");
    fails(adapter("echo lockstep: hello; cat"), "found `lockstep: hello`; expected ready");
    fails(adapter("echo lockstep: ready; read verb; echo lockstep: check ok; cat"),
          "expected the answer to `acquire`");
    fails(adapter("echo lockstep: ready; sleep 999") + " --ttl 100ms --patience 300ms",
          "has not answered `acquire` after 300 ms");
    fails(std::string(places::program) +
              " live --adapter cat --server-command 'echo last words {port}; exit 5'",
          "the server ended with exit code 5");
}

TEST_CASE("adapter: nothing remains after kill -9, not even a paused or detached process") {
    if (!has_toy()) return;
    const Folder folder;
    folder.write("client",
                 "setsid sh -c 'echo $$ >> pids; kill -STOP $$' &\necho $$ >> pids\nsleep 999\n");
    const Answer left = shell(
        "cd " + folder.path() + " && mkdir left && : > pids\nTMPDIR=$PWD/left " +
        live_with_toy("--adapter 'sh client' --situation calm --patience 10m") +
        " > output 2>&1 &\n"
        "for i in $(seq 1200); do [ $(wc -l < pids) -ge 4 ] && break; sleep 0.1; done\n"
        "kill -9 $!; wait $! 2> /dev/null\n"
        "remains() { ls left; for pid in $(cat pids); do ls -d /proc/$pid 2> /dev/null; done; }\n"
        "for i in $(seq 1200); do [ -z \"$(remains)\" ] && break; sleep 0.1; done\n"
        "remains; wc -l < pids");
    CHECK(left.out == "4\n");
}

TEST_CASE("adapter: wrong options are refused") {
    refuses("live --adapter cat", "found no service");
    refuses("live unheard-of --adapter cat", "add --server-command");
    refuses("live redis --adapter ''", "expected a command");
    refuses("live redis --wrapper 'flock x true'", "found no {job}");
    refuses("live redis --adapter cat --faults cut", "excludes");
    refuses("live redis --adapter cat --endpoints 127.0.0.1:1", "excludes");
    refuses("live redis --situation calm", "expected either --adapter");
    refuses("live redis --adapter cat --situation storm", "expected one of calm, ");
    refuses("live redis --adapter cat --situation calm:acquire-1", "as in reply-lost:acquire-1");
    refuses("live redis --adapter cat --situation calm --expect holder-killed",
            "found holder-killed, which is not run");
    refuses("live redis --adapter cat --expect calm=passed", "found result 'passed'");
    refuses("live --adapter cat --server-command my-server", "found no {port}");
    refuses("live --adapter cat --server-command 'a {port}' --json /no/such/file", "/no/such/file");
}

}  // namespace lockstep::test::program
