// The recorders of docs/other-locks/record.md. Here each records the same calls, so all must write
// the same history. A recorder is tested only if its language is installed.
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <nlohmann/json.hpp>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <sstream>
#include <string>
#include <vector>

namespace lockstep::test::program {
namespace {

using nlohmann::json;

/// A program that acquires a lock, is refused a renewal before that call ends, and gets no answer
/// to a write.
struct Example {
    const char* language;   ///< its folder in examples/recorders
    const char* installed;  ///< fails if the language, or a package that the recorder uses, is not
    const char* file;
    const char* text;
    const char* run;
};

const Example python{"python", "python3 --version", "example.py", R"(
from history import History

history = History("a")
with history.call("acquire", lock='the "job"', ttl=1_000_000_000) as acquire:
    with history.call("renew", lock='the "job"') as renew:
        renew["type"] = "no"
    acquire.update(type="ok", token=7)
try:
    with history.call("write", resource="db", read_version=0):
        raise TimeoutError
except TimeoutError:
    pass
)",
                     "python3 example.py"};

const Example java{"java", "javac -version", "Example.java", R"(
class Example {
    public static void main(String[] args) throws Exception {
        var history = new History("a");
        try (var acquire = history.call("acquire", "lock", "the \"job\"", "ttl", 1_000_000_000)) {
            try (var renew = history.call("renew", "lock", "the \"job\"")) {
                renew.end("no");
            }
            acquire.end("ok", "token", 7);
        }
        try (var write = history.call("write", "resource", "db", "read_version", 0)) {
            throw new java.io.IOException();
        } catch (java.io.IOException e) {
        }
    }
}
)",
                   "javac History.java Example.java && java Example"};

const Example go{"go", "go list golang.org/x/sys/unix", "example.go", R"(
package main

func main() {
	history, err := NewHistory("a")
	if err != nil {
		panic(err)
	}
	acquired := history.Call("acquire", "lock", "the \"job\"", "ttl", 1_000_000_000)
	renewed := history.Call("renew", "lock", "the \"job\"")
	renewed("no")
	acquired("ok", "token", 7)
	history.Call("write", "resource", "db", "read_version", 0)("unknown")
}
)",
                 "go run history.go example.go"};

/// Runs a command in the folder. Go finds the packages that Debian has installed.
Answer run_in(const Folder& folder, const std::string& command) {
    return shell("cd " + folder.path() + " && export GO111MODULE=off GOPATH=/usr/share/gocode && " +
                 command);
}

/// The clock that all processes of a machine share, in nanoseconds.
std::int64_t now() {
    return std::chrono::nanoseconds(std::chrono::steady_clock::now().time_since_epoch()).count();
}

/// The lines of a history that was recorded after `begin`. Removes the times, after a check that
/// they rise. Numbers the calls from 0.
std::vector<json> untimed(const std::string& history, std::int64_t begin) {
    std::vector<json> lines;
    std::vector<json> ids;
    std::istringstream in(history);
    for (std::string text; std::getline(in, text);) {
        json line = json::parse(text);
        CHECK(line.at("time") >= begin);
        begin = line.at("time");
        line.erase("time");
        auto id = std::ranges::find(ids, line.at("id"));
        if (id == ids.end()) id = ids.insert(id, line.at("id"));
        line["id"] = id - ids.begin();
        lines.push_back(line);
    }
    CHECK(begin <= now());
    return lines;
}

std::filesystem::path recorders() {
    return std::filesystem::path(places::source_dir) / "examples/recorders";
}

/// Copies the files for a language into the folder. Returns false if `installed` fails.
bool prepare(const Folder& folder, const std::string& language, const std::string& installed) {
    std::filesystem::copy(recorders() / language, folder.path());
    if (run_in(folder, installed).code == 0) return true;
    skipped("this fails: " + std::string(installed));
    return false;
}

void records(const Example& example) {
    const Folder folder;
    if (!prepare(folder, example.language, example.installed)) return;
    folder.write(example.file, example.text);

    const std::int64_t begin = now();
    const Answer ran = run_in(folder, example.run);
    INFO(ran.out);
    REQUIRE(ran.code == 0);
    const std::string history = folder.read("a.jsonl");
    INFO(history);
    const json expected = json::parse(R"([
        {"process":"a", "id":0, "op":"acquire", "type":"call", "lock":"the \"job\"", "ttl":1000000000},
        {"process":"a", "id":1, "op":"renew", "type":"call", "lock":"the \"job\""},
        {"process":"a", "id":1, "op":"renew", "type":"no"},
        {"process":"a", "id":0, "op":"acquire", "type":"ok", "token":7},
        {"process":"a", "id":2, "op":"write", "type":"call", "resource":"db", "read_version":0},
        {"process":"a", "id":2, "op":"write", "type":"unknown"}])");
    CHECK(json(untimed(history, begin)) == expected);
    CHECK(folder.lockstep_says("check a.jsonl").code == 0);

    // A process that starts again must not write into the history of the one before.
    CHECK(run_in(folder, example.run).code != 0);
    CHECK(folder.read("a.jsonl") == history);
}

}  // namespace

TEST_CASE("recorders: Python") {
    records(python);
}
TEST_CASE("recorders: Java", "[long]") {
    records(java);
}
TEST_CASE("recorders: Go") {
    records(go);
}

TEST_CASE("recorders: the workers that use them are valid programs", "[long]") {
    struct Worker {
        const char* language;
        const char* installed;
        const char* check;
    };
    // Debian has no client for etcd 3.5 in Go, so only the syntax of that worker is checked.
    for (const Worker& worker :
         {Worker{"python", "python3 --version", "python3 -m py_compile worker.py"},
          Worker{"java", "javac -version && ls /usr/share/java/curator-recipes.jar",
                 "javac -cp '/usr/share/java/*' History.java Worker.java"},
          Worker{"go", "go version", "gofmt -e worker.go"}}) {
        const Folder folder;
        if (!prepare(folder, worker.language, worker.installed)) continue;
        const Answer checked = run_in(folder, worker.check);
        INFO(checked.out);
        CHECK(checked.code == 0);
    }
}

}  // namespace lockstep::test::program
