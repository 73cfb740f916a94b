// A bug of Lockstep must look neither like a failure of the tested programs, nor like a pass.
#include "extras/real/engine/drivers/own_bug.hpp"

#include "extras/real/engine/common/clock.hpp"
#include "extras/real/engine/drivers/child_run.hpp"
#include "extras/real/engine/engine.hpp"
#include "extras/real/episodes/finding.hpp"
#include "extras/real/live/own/service.hpp"
#include "extras/real/sandbox/world.hpp"
#include "support/posix/process_tree.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <algorithm>
#include <csignal>
#include <fstream>
#include <string>
#include <sys/wait.h>
#include <unistd.h>

namespace lockstep::real::live {
namespace {

std::string error_of_child(const std::function<void()>& body) {
    const test::program::Folder folder;
    ChildRun run(folder.path() + "/run", [&] {
        body();
        return lockstep::packed(true);
    });
    const Result<bool> result = run.result<bool>();
    return result ? "" : result.error().message;
}

std::string first_line_about(pid_t process, const char* file) {
    std::string line;
    std::getline(std::ifstream(fmt::format("/proc/{}/{}", process, file)), line);
    return line;
}

bool runs_an_engine(pid_t process) {
    return first_line_about(posix::parent_of(process), "comm") == "live-keeper";
}

bool is_first_client(pid_t process) {
    return first_line_about(process, "cmdline").contains("client-1");
}

/// Runs `live redis`, and aborts those of its processes that `is_victim` chooses.
void check_crash(const std::string& options, bool (*is_victim)(pid_t)) {
    const test::program::Folder folder;
    const std::string command = fmt::format("ulimit -c 0; cd {}; exec {} live redis {} > out 2>&1",
                                            folder.path(), places::program, options);
    auto started = posix::Child::program({.command = {"/bin/sh", "-c", command}});
    REQUIRE(started);
    posix::Child& program = started.value();
    for (; program.is_running(); sleep_for(milliseconds(5)))
        for (const pid_t process : posix::descendants_of(program.id()))
            if (is_victim(process)) ::kill(process, SIGABRT);
    INFO(options << "\n" << folder.read("out"));
    CHECK(is_own_bug(folder.read("out")));
    CHECK(WEXITSTATUS(program.status()) == 4);
}

}  // namespace

TEST_CASE("own-bug: an assertion, a stray exception and an exit of a child are Lockstep's") {
    CHECK(error_of_child([] {}).empty());
    const std::string failed = error_of_child([] { LOCKSTEP_ASSERT(false, "planted"); });
    CHECK(is_own_bug(failed));
    CHECK(failed.contains("planted"));
    CHECK(is_own_bug(error_of_child([] { throw std::runtime_error("stray"); })));
    CHECK(is_own_bug(error_of_child([] { throw 1; })));
    CHECK(is_own_bug(error_of_child([] { ::_exit(0); })));
    CHECK(error_of_child([] { throw Refusal("theirs"); }) == "theirs");
    const std::string killed = error_of_child([] { std::raise(SIGKILL); });
    CHECK_FALSE(is_own_bug(killed));
    CHECK(killed.contains("signal 9"));
}

TEST_CASE("own-bug: it does not count as a run that differs") {
    CHECK_THROWS(is_same_run({}, {{.error = own_bug("planted")}}));
}

TEST_CASE("own-bug: each command reports a crash of its own processes as such") {
    std::string why = sandbox::why_unavailable();
    if (!posix::installed("redis-server") || service_named("redis")->reach == nullptr)
        why = "Redis or its client is missing";
    if (!why.empty()) {
        test::skipped(why);
        return;
    }
    for (const char* options :
         {"", "--simulate", "--simulate --seeds 20 --jobs 1", "--adapter cat --situation calm",
          "--adapter cat --situation calm --simulate"})
        check_crash(options, runs_an_engine);
    check_crash("", is_first_client);
}

TEST_CASE("seeds: a story reaches its violation, however much follows") {
    std::vector<StoryLine> story(200, {{}, "client-a gets the lock"});
    story[50] = {{}, "the violation", true};
    for (std::size_t i = 100; i < story.size(); ++i) story[i].text = std::string(i, 'x');
    CHECK(story_text(story, 12).ends_with("the violation\n"));
    CHECK(!story_text(story, story.size()).contains("..."));
}

TEST_CASE("seeds: a story has one gap, and only the faults that matter") {
    const auto fault = [](const char* text, const char* name, bool ends) {
        return StoryLine{.at = {}, .text = text, .fault = name, .ends_fault = ends};
    };
    std::vector<StoryLine> story{fault("client-a is paused", "old", false),
                                 fault("the pause of client-a ends", "old", true),
                                 fault("client-a is cut off", "cut", false)};
    for (int i = 0; i < 20; ++i) {
        story.push_back(fault("client-c is paused", "other", false));
        story.push_back({{}, "client-b asks for the lock"});
        story.push_back(fault("the pause of client-c ends", "other", true));
    }
    story.push_back({{}, "told late", true, "client-a client-b"});
    const std::string text = story_text(story, 8);
    INFO(text);
    CHECK(std::ranges::count(text, '\n') == 10);
    CHECK(text.find("...") == text.rfind("..."));
    CHECK(text.contains("client-a is cut off"));
    CHECK(!text.contains("client-a is paused"));
    CHECK(!text.contains(" ends"));
}

}  // namespace lockstep::real::live
