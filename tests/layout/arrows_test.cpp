#include "tests/layout/arrows.hpp"

#include "tests/support/catch.hpp"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>

namespace lockstep::test::layout {
namespace {

std::optional<std::string> quoted(std::string_view path, std::string name) {
    return objection(path, Include{std::move(name), true, 1});
}

std::optional<std::string> angled(std::string_view path, std::string name) {
    return objection(path, Include{std::move(name), false, 1});
}

}  // namespace

TEST_CASE("layout: every include line of the repository follows an arrow") {
    std::size_t seen = 0;
    for (const SourceFile& file : source_tree())
        for (const Include& include : includes_of(file.text)) {
            ++seen;
            if (const auto why = objection(file.path, include))
                FAIL_CHECK(file.path << ":" << include.line << ": includes " << include.name << ": "
                                     << *why);
        }
    CHECK(seen > 200);  // it did read something
}

TEST_CASE("layout: what is included in quotes is a file of the repository, by its path") {
    std::set<std::string> paths;
    for (const SourceFile& file : source_tree()) paths.insert(file.path);
    for (const SourceFile& file : source_tree())
        for (const Include& include : includes_of(file.text))
            if (include.quoted && !paths.contains(include.name))
                FAIL_CHECK(file.path << ":" << include.line << ": no such file: " << include.name);
}

TEST_CASE("layout: every source file of the core is in a room, and every header guarded") {
    for (const SourceFile& file : source_tree()) {
        if (room_of(file.path).empty()) FAIL_CHECK(file.path << ": in no room");
        if (file.path.ends_with(".hpp") && !file.text.starts_with("#pragma once"))
            FAIL_CHECK(file.path << ": does not start with #pragma once");
    }
}

TEST_CASE("layout: no folder has more than 60 files of C++") {
    std::map<std::string, int> files;
    for (const SourceFile& file : source_tree()) ++files[file.path.substr(0, file.path.rfind('/'))];
    for (const auto& [folder, count] : files)
        if (count > 60) FAIL_CHECK(folder << " has " << count << "; give a part its own folder");
}

TEST_CASE("layout: rooms are found by their folders") {
    CHECK(room_of("core/raft/log.hpp") == "core/raft");
    CHECK(room_of("sim/fiber.cpp") == "sim");
    CHECK(room_of("tools/repro/timeline/page.hpp") == "tools/repro/timeline");
    CHECK(room_of("scenarios/format/scenario.hpp") == "scenarios/format");
    CHECK(room_of("scenarios/services/raft/raft_server.hpp") == "scenarios/services/raft");
    CHECK(room_of("extras/models/redis/deep/client.hpp") == "extras/models/redis");
    CHECK(room_of("tests/core/raft/wal_test.cpp") == "tests");
    CHECK(room_of("core/stray.hpp").empty());
    CHECK(room_of("core/unheard/of.hpp").empty());
    CHECK(room_of("scenarios/services/stray.hpp").empty());
    CHECK(room_of("log.hpp").empty());
}

TEST_CASE("layout: arrows go down, all the way, and nowhere else") {
    CHECK(arrow_allowed("core/server", "core/raft"));
    CHECK(arrow_allowed("core/server", "core/wire"));  // by way of the lock table
    CHECK(arrow_allowed("core/server", "core/base"));
    CHECK(arrow_allowed("tools/cli", "core/base"));
    CHECK(arrow_allowed("harness", "scenarios/services/raft"));
    CHECK(arrow_allowed("tools/gate", "tools/repro"));
    CHECK(arrow_allowed("tests/bench", "sim"));
    CHECK(arrow_allowed("scenarios/workloads", "scenarios/workloads"));

    CHECK_FALSE(arrow_allowed("core/raft", "core/wire"));
    CHECK_FALSE(arrow_allowed("core/raft", "core/lock"));
    CHECK_FALSE(arrow_allowed("core/lock", "core/raft"));
    CHECK_FALSE(arrow_allowed("core/client", "core/server"));
    CHECK_FALSE(arrow_allowed("core/base", "core/events"));
    CHECK_FALSE(arrow_allowed("sim", "core/events"));
    CHECK_FALSE(arrow_allowed("properties", "core/raft"));
    CHECK_FALSE(arrow_allowed("properties", "scenarios/format"));
    CHECK_FALSE(arrow_allowed("scenarios/format", "properties"));
    CHECK_FALSE(arrow_allowed("scenarios/format", "scenarios/world"));
    CHECK_FALSE(arrow_allowed("scenarios/workloads", "scenarios/services/raft"));
    CHECK_FALSE(arrow_allowed("scenarios/services/raft", "scenarios/workloads"));
    CHECK_FALSE(arrow_allowed("extras/models/redis", "scenarios/services/raft"));
    CHECK_FALSE(arrow_allowed("extras/models/redis", "extras/models/redlock"));
    CHECK_FALSE(arrow_allowed("harness", "scenarios/services/lockstepd"));
    CHECK_FALSE(arrow_allowed("harness", "tools/adversary"));
    CHECK_FALSE(arrow_allowed("harness", "tools/cli"));
    CHECK_FALSE(arrow_allowed("tools/cli", "tools/gate"));
    CHECK_FALSE(arrow_allowed("tools/repro/command", "extras/real/live/own"));
    CHECK_FALSE(arrow_allowed("harness", "tools/repro"));
    CHECK_FALSE(arrow_allowed("tools/lease/scenario", "tools/gate"));
    CHECK_FALSE(arrow_allowed("extras/compare", "tools/lease/scenario"));
    CHECK_FALSE(arrow_allowed("extras/real/live/adapter", "tools/gate"));
    CHECK_FALSE(arrow_allowed("extras/real/sandbox/calls", "core/events"));
    CHECK_FALSE(arrow_allowed("extras/real/sandbox/calls", "support/text"));
    CHECK_FALSE(arrow_allowed("extras/real/engine/simulated", "extras/real/sandbox/kernel"));
    CHECK_FALSE(arrow_allowed("extras/real/live/situations", "extras/real/sandbox"));
    CHECK_FALSE(arrow_allowed("tests/bench", "tests"));
    CHECK_FALSE(arrow_allowed("harness", "tests"));
    CHECK_FALSE(arrow_allowed("core/unheard", "core/base"));
    CHECK_FALSE(arrow_allowed("core/server", "core/unheard"));
}

TEST_CASE("layout: a forbidden include is seen, a permitted one is not") {
    CHECK(quoted("core/raft/log.cpp", "core/wire/messages.hpp"));
    CHECK_FALSE(quoted("core/raft/log.cpp", "core/events/event.hpp"));
    CHECK(quoted("properties/lock.cpp", "sim/world.hpp"));
    CHECK_FALSE(quoted("properties/lock.cpp", "sim/world_events.hpp"));
    CHECK_FALSE(quoted("scenarios/format/resolve.cpp", "sim/world.hpp"));
    CHECK(quoted("sim/world.cpp", "scenarios/world/recorder.hpp"));
    CHECK(quoted("core/raft/log.cpp", "log.hpp"));
    CHECK(quoted("core/raft/log.cpp", "../base/time.hpp"));
    CHECK(quoted("core/raft/log.cpp", "toml.hpp"));
    CHECK(quoted("core/stray.cpp", "core/base/time.hpp"));
    CHECK_FALSE(quoted("extras/real/sandbox/scheduler.hpp", "extras/real/sandbox/calls/call.hpp"));
    CHECK(quoted("extras/real/sandbox/world.hpp", "extras/real/sandbox/calls/call.hpp"));
    CHECK(quoted("extras/real/engine/simulated/engine.cpp", "extras/real/sandbox/scheduler.hpp"));
    CHECK(quoted("extras/real/live/situations/stage.cpp", "extras/real/engine/common/clock.hpp"));
    CHECK(quoted("extras/real/live/situations/stage.cpp", "extras/real/live/real/proxy.hpp"));
    CHECK(quoted("extras/real/live/situations/stage.cpp", "support/posix/child.hpp"));
    CHECK(angled("extras/real/live/situations/stage.cpp", "chrono"));
    CHECK(angled("extras/real/live/situations/stage.cpp", "sys/socket.h"));
}

TEST_CASE("layout: only the extras and the table of all commands include an extra") {
    const std::string commands = "extras/history/command/commands.hpp";
    CHECK_FALSE(quoted("tools/program/tools.cpp", commands));
    CHECK_FALSE(quoted("tests/extras/history/read_test.cpp", commands));
    CHECK_FALSE(quoted("extras/real/live/own/run.cpp", "extras/history/report.hpp"));
    for (const char* path :
         {"tools/program/uses.hpp", "tools/program/first/main.cpp", "tools/gate/gate.cpp",
          "tools/testing/testing.hpp", "harness/run.cpp", "serve/ctl/main.cpp",
          "tests/gate/gate_test.cpp", "tests/bench/a.cpp"}) {
        INFO(path);
        CHECK(quoted(path, commands));
        CHECK(quoted(path, "tests/extras/history/histories.hpp"));
        CHECK(angled(path, commands));
    }
    const auto is_read = [](const SourceFile& file) { return file.path.starts_with("extras/"); };
    CHECK(std::ranges::any_of(source_tree(), is_read));
}

TEST_CASE("layout: live and verify share an engine, and know nothing of each other") {
    // `live` and `verify` must not include each other. It is enough to test their `command`
    // folders, because those have the most permissive include rules.
    for (const std::string room : {"model", "run", "results", "search", "command"})
        CHECK_FALSE(arrow_allowed("extras/real/live/command", "extras/real/verify/" + room));
    for (const std::string room :
         {"own", "situations", "real", "adapter", "explore", "seeds", "command"})
        CHECK_FALSE(arrow_allowed("extras/real/verify/command", "extras/real/live/" + room));
    CHECK(arrow_allowed("extras/real/live/command", "extras/real/engine/servers"));
    CHECK(arrow_allowed("extras/real/verify/command", "extras/real/episodes"));
}

TEST_CASE("layout: a library stays in its room") {
    CHECK_FALSE(angled("core/raft/log.cpp", "vector"));
    CHECK_FALSE(angled("core/base/format.hpp", "fmt/core.h"));
    CHECK(angled("core/raft/log.cpp", "fmt/core.h"));
    CHECK(angled("core/raft/log.cpp", "fmt/format.h"));
    CHECK_FALSE(angled("sim/fiber.cpp", "boost/context/fiber.hpp"));
    CHECK(angled("sim/world.cpp", "boost/context/fiber.hpp"));
    CHECK(angled("tests/sim/fiber_test.cpp", "boost/context/fiber.hpp"));
    CHECK_FALSE(angled("scenarios/format/scenario_toml.cpp", "toml.hpp"));
    CHECK(angled("scenarios/format/scenario.cpp", "toml.hpp"));
    CHECK_FALSE(angled("tools/cli/settings.cpp", "CLI/CLI.hpp"));
    CHECK(angled("harness/run.cpp", "CLI/CLI.hpp"));
    CHECK_FALSE(angled("tests/rapid/wal_rapid.cpp", "rapidcheck.h"));
    CHECK(angled("tests/core/raft/wal_test.cpp", "rapidcheck.h"));
    CHECK(angled("properties/lock.cpp", "rapidcheck.h"));
    CHECK_FALSE(angled("tests/support/catch.hpp", "catch2/catch.hpp"));
    CHECK(angled("core/lock/table.cpp", "xxhash.h"));
    CHECK(angled("core/lock/table.cpp", "unistd.h"));
    CHECK(angled("sim/disk.cpp", "sys/stat.h"));
    CHECK_FALSE(angled("extras/real/sandbox/calls/time.cpp", "linux/futex.h"));
    CHECK(angled("extras/real/sandbox/calls/time.cpp", "hiredis/hiredis.h"));
    CHECK(angled("extras/real/engine/simulated/engine.cpp", "seccomp.h"));
    CHECK(angled("harness/run.cpp", "nobody/knows.hpp"));
    CHECK(angled("core/lock/table.cpp", "core/base/time.hpp"));
}

TEST_CASE("layout: include lines are read as the compiler reads them") {
    const auto found = includes_of(
        "#pragma once\n"
        "  #  include <vector>  // why\n"
        "// #include \"sim/world.hpp\"\n"
        "/* #include \"sim/disk.hpp\"\n"
        "#include \"sim/clock.hpp\" */\n"
        "const char* text = R\"(\n"
        "#include \"sim/strand.hpp\"\n"
        ")\";\n"
        "#if 0\n"
        "#include \"core/base/time.hpp\"\n"
        "#endif\n"
        "#if __has_include(<catch2/catch.hpp>)\n"
        "/* here */ #include <map>\n");
    CHECK(found == std::vector<Include>{
                       {"vector", false, 2}, {"core/base/time.hpp", true, 10}, {"map", false, 13}});
}

}  // namespace lockstep::test::layout
