#include "tests/layout/arrows.hpp"

#include <algorithm>
#include <array>
#include <map>
#include <span>

namespace lockstep::test::layout {
namespace {

struct Arrows {
    std::string_view room;
    std::vector<std::string_view> to;  ///< what it includes directly
};

/// Every room, each below those that it includes.
const std::vector<Arrows>& arrows() {
    static const std::vector<Arrows> all = {
        {"core/base", {}},
        {"core/events", {"core/base"}},
        {"core/wire", {"core/events"}},
        {"core/raft", {"core/events"}},
        {"core/lock", {"core/wire"}},
        {"core/client", {"core/wire"}},
        {"core/resource", {"core/wire"}},
        {"core/server", {"core/raft", "core/lock"}},
        {"core/node", {"core/server"}},
        {"core/holder", {"core/base"}},
        {"core/etcd", {"core/holder"}},
        {"sim", {"core/base"}},
        {"properties/facts", {"core/events", "sim"}},
        {"properties/linearizable", {"properties/facts"}},
        {"properties/locks", {"properties/facts"}},
        {"properties/progress", {"properties/facts"}},
        {"properties/raft", {"properties/facts"}},
        {"properties",
         {"properties/linearizable", "properties/locks", "properties/progress", "properties/raft"}},
        {"support/input", {"support/text"}},
        {"scenarios/format",
         {"support/input", "core/server", "core/client", "core/resource", "sim"}},
        {"properties/audit", {"core/server", "core/client", "core/resource", "properties/facts"}},
        {"scenarios/world", {"scenarios/format", "properties/audit", "properties/facts"}},
        {"scenarios/services/raft", {"scenarios/world"}},
        {"scenarios/services/lockstepd",
         {"scenarios/services/raft", "core/node", "core/holder", "properties"}},
        {"scenarios/workloads", {"scenarios/world"}},
        {"support/text", {"core/base"}},
        {"support/text/plot", {"support/text"}},
        {"support/posix", {"core/base"}},
        {"extras/real/sandbox", {"support/posix"}},
        {"extras/real/sandbox/absent", {"extras/real/sandbox"}},
        {"extras/real/sandbox/kernel", {"extras/real/sandbox"}},
        {"extras/real/sandbox/calls", {"extras/real/sandbox/kernel"}},
        {"serve/common", {"support/text", "support/posix", "core/holder"}},
        {"serve/daemon/base", {"serve/common", "core/node"}},
        {"serve/daemon/disk", {"serve/daemon/base"}},
        {"serve/daemon/net", {"serve/daemon/base"}},
        {"serve/daemon/connections", {"serve/daemon/net"}},
        {"serve/daemon", {"serve/daemon/disk", "serve/daemon/connections"}},
        {"serve/client", {"serve/common", "core/etcd", "support/locks"}},
        {"serve/ctl", {"serve/client"}},
        {"harness",
         {"support/text", "properties", "scenarios/services/raft", "scenarios/workloads"}},
        {"tools/adversary", {"harness", "core/node", "core/holder"}},
        {"extras/models/kv", {"scenarios/world"}},
        {"extras/models/*", {"extras/models/kv"}},
        {"extras/models/etcd", {"extras/models/kv", "core/etcd"}},
        {"extras/models", {"harness", "extras/models/*", "extras/models/etcd"}},
        {"tools/program/services",
         {"extras/models", "tools/adversary", "scenarios/services/lockstepd"}},
        {"harness/verdict", {"harness"}},
        {"harness/explore", {"harness/verdict", "support/posix"}},
        {"harness/report", {"harness/explore"}},
        {"harness/history", {"harness"}},
        {"tools/repro/story", {"harness/verdict"}},
        {"tools/repro/explain", {"tools/repro/story", "harness/report", "tools/adversary"}},
        {"tools/repro", {"tools/repro/explain"}},
        {"tools/repro/shrink", {"tools/repro"}},
        {"tools/repro/timeline", {"tools/repro"}},
        {"extras/advisor/logs/series", {"harness/report"}},
        {"extras/advisor/logs/tables", {"extras/advisor/logs/series"}},
        {"extras/advisor/logs/formats", {"extras/advisor/logs/tables"}},
        {"extras/advisor/logs", {"extras/advisor/logs/formats"}},
        {"tools/lease/settings", {"scenarios/format", "core/holder", "support/text/plot"}},
        {"tools/lease/page", {"tools/lease/settings"}},
        {"tools/lease/scenario", {"tools/lease/page", "harness/report"}},
        {"extras/advisor/model", {"extras/advisor/logs", "tools/lease/settings"}},
        {"extras/advisor/advice", {"extras/advisor/model"}},
        {"extras/advisor/page", {"extras/advisor/advice", "tools/lease/page"}},
        {"extras/history/server_events", {"harness"}},
        {"extras/history/read", {"harness/history"}},
        {"extras/history/check", {"extras/history/read"}},
        {"extras/history",
         {"extras/history/check", "extras/history/server_events", "tools/repro/timeline"}},
        {"extras/real/wire", {"support/text"}},
        {"extras/real/engine/servers", {"support/posix", "extras/real/wire"}},
        {"extras/real/engine/common", {"support/posix", "harness"}},
        {"extras/real/engine", {"extras/real/engine/servers", "support/text"}},
        {"extras/real/engine/drivers",
         {"extras/real/engine", "extras/real/engine/common", "harness/explore",
          "extras/real/sandbox"}},
        {"extras/real/engine/simulated", {"extras/real/engine/drivers"}},
        {"tools/gate", {"tools/repro/shrink"}},
        {"tools/gate/base", {"scenarios/world", "core/node"}},
        {"extras/real/episodes",
         {"extras/real/engine/simulated", "tools/repro/shrink", "tools/repro/timeline"}},
        {"extras/real/live/own",
         {"extras/real/engine/common", "extras/real/engine/servers", "extras/history",
          "extras/real/sandbox"}},
        {"extras/real/live/situations", {"extras/real/engine"}},
        {"extras/real/live/real", {"extras/real/engine/drivers"}},
        {"extras/real/live/adapter",
         {"extras/real/live/real", "extras/real/live/situations", "extras/real/live/own",
          "extras/real/episodes"}},
        {"extras/real/live/explore", {"extras/real/live/adapter"}},
        {"extras/real/live/seeds", {"extras/real/live/explore"}},
        {"extras/real/verify/model", {"extras/real/episodes"}},
        {"extras/real/verify/run", {"extras/real/verify/model"}},
        {"extras/real/verify/results", {"extras/real/verify/run"}},
        {"extras/real/verify/search", {"extras/real/verify/results"}},
        {"extras/compare",
         {"tools/repro/shrink", "tools/repro/timeline", "support/text/plot", "extras/models/kv"}},
        {"support/locks", {}},
        {"tools/testing", {"support/locks", "sim"}},
        {"tools/testing/common", {"tools/testing", "support/text"}},
        {"tools/testing/verify", {"tools/testing/common"}},
        {"tools/testing/explore",
         {"tools/testing/verify", "tools/repro/shrink", "tools/program/services"}},
        {"tools/cli", {"harness/report"}},
        {"tools/repro/command",
         {"tools/cli", "tools/repro/shrink", "tools/repro/timeline", "harness/history"}},
        {"tools/gate/command", {"tools/repro/command", "tools/gate"}},
        {"tools/lease/command", {"tools/cli", "tools/lease/scenario", "tools/repro/shrink"}},
        {"extras/advisor/command", {"tools/lease/command", "extras/advisor/page"}},
        {"extras/compare/command", {"tools/cli", "extras/compare"}},
        {"extras/history/command", {"tools/cli", "extras/history"}},
        {"extras/real/episodes/command", {"tools/gate/command", "extras/real/episodes"}},
        {"extras/real/live/command", {"extras/real/episodes/command", "extras/real/live/seeds"}},
        {"extras/real/verify/command",
         {"extras/real/episodes/command", "extras/real/verify/search"}},
        {"tools/program",
         {"extras/real/live/command", "extras/real/verify/command", "extras/advisor/command",
          "tools/program/services", "extras/compare/command", "extras/history/command"}},
        {"tools/program/first", {"tools/program"}},
        {"extras/raft_kit", {"tools/program"}},
        {"tests/bench", {"tools/program"}},
        {"tests/bench/growth", {"tests"}},
        {"tests/bench/client", {"serve/client"}},
        {"tests/bench/simgrid", {}},
        {"tests/bench/service", {"support/posix"}},
        {"tests",
         {"serve/daemon", "serve/ctl", "extras/raft_kit", "tools/testing/explore",
          "extras/real/sandbox/calls"}},
        {"tests/bench/worker", {"tests"}},
        {"tests/bench/lease", {"tests"}},
    };
    return all;
}

/// Which files may include a library or a system's header, by the beginning of either's name.
struct Guest {
    std::string_view header;
    std::vector<std::string_view> rooms;
};

const std::vector<Guest>& guests() {
    static const std::vector<Guest> all = {
        {"fmt/", {"core/base/format.hpp"}},
        {"boost/math/", {"tools/lease/settings/statistics.cpp", "tools/gate/odds.cpp"}},
        {"boost/", {"sim/fiber", "extras/real/wire/http_wire", "core/base/base64.hpp"}},
        {"valgrind/", {"sim/fiber", "tests/bench/"}},
        {"cxxabi.h",
         {"tools/testing/common/promise_checker", "sim/fiber", "harness/explore/crash_place"}},
        {"lockstep/", {"tests/manual/"}},
        {"link.h", {"harness/engine/crash_trap"}},
        {"elf.h", {"harness/explore/program_hash"}},
        {"ucontext.h", {"harness/engine/crash_trap"}},
        {"unwind.h", {"harness/engine/crash_trap"}},
        {"sys/mman.h",
         {"sim/fiber", "harness/engine/crash_", "harness/explore/crash_", "tools/gate/changed_code",
          "tests/extras/fuzz/", "tests/serve/slow_core"}},
        {"toml.hpp", {"scenarios/format/scenario_toml"}},
        {"toml++/", {"scenarios/format/scenario_toml"}},
        {"CLI/", {"tools/cli/"}},
        {"nlohmann/",
         {"core/node/parse",
          "core/node/render",
          "core/node/json_members",
          "extras/models/etcd/api_text",
          "harness/report/export_json",
          "tools/repro/timeline/",
          "tools/gate/gate_json",
          "tools/gate/baseline",
          "tools/gate/changed_code",
          "tools/gate/comparison",
          "extras/advisor/advice/report_json",
          "extras/advisor/advice/migrations",
          "extras/compare/compare_json",
          "extras/real/live/own/etcd",
          "extras/real/live/own/lockstepd",
          "extras/real/episodes/shard_reader",
          "extras/real/episodes/migrations",
          "extras/real/wire/secrets",
          "support/input/json_wrappers",
          "extras/advisor/logs/formats/format_prometheus_range",
          "scenarios/services/lockstepd/status_body",
          "tools/adversary/http_answer.",
          "core/holder/http",
          "core/etcd/gateway.cpp",
          "extras/real/wire/etcd_calls.cpp",
          "tests/"}},
        {"rapidcheck",
         {"tools/testing/rapidcheck", "tests/testing/", "tests/rapid/", "tests/support/rapid.hpp"}},
        {"yaml-cpp/", {"tests/released/"}},
        {"catch2/", {"tools/testing/frameworks.hpp", "tools/testing/catch2.hpp", "tests/"}},
        {"gtest/", {"tests/planted/"}},
        {"benchmark/", {"tests/bench/"}},
        {"simgrid/", {"tests/bench/simgrid/"}},
        {"zlib.h",
         {"support/input/unzip.cpp", "tools/repro/timeline/page_data.cpp", "tests/repro/timeline/",
          "tests/input/"}},
        {"pcre2.h", {"extras/advisor/logs/formats/line_pattern.cpp"}},
        {"simdjson.h",
         {"extras/history/read/json_members.cpp", "scenarios/services/lockstepd/answers.cpp"}},
        {"xxhash.h", {"core/base/blob.cpp"}},
        {"openssl/", {"tests/serve/"}},
        {"bson/", {"extras/real/wire/bson_fields.cpp"}},
        {"curl/", {"extras/real/live/own/http"}},
        {"hiredis/", {"extras/real/live/own/redis"}},
        {"zookeeper/", {"extras/real/live/own/zookeeper"}},
        {"seccomp.h", {"extras/real/sandbox/", "tests/extras/sandbox/"}},
        {"linux/", {"extras/real/live/real/network", "extras/real/live/real/loopback"}},
        {"arpa/", {"extras/real/live/real/loopback"}},
        {"net/", {"extras/real/live/real/network"}},
        {"netinet/",
         {"extras/real/live/real/network", "extras/real/live/real/loopback",
          "tests/extras/live/own/"}},
        {"malloc.h", {"tests/extras/raft_kit/", "tests/large_life/"}},
        {"grp.h", {"support/posix/child"}},
        {"sched.h", {"extras/real/live/real/network", "tests/serve/"}},
        // Worker processes, terminals and clocks are the business of what runs the runs.
        {"unistd.h",
         {"tools/testing/common/last_words",
          "tools/program/first/",
          "extras/real/wire/secrets",
          "extras/history/server_events/",
          "sim/fiber",
          "support/posix/",
          "support/text/",
          "support/input/",
          "harness/",
          "tools/gate/",
          "extras/advisor/",
          "tools/lease/command/",
          "extras/real/live/",
          "extras/real/engine/",
          "extras/real/episodes/",
          "extras/real/verify/",
          "tools/cli/",
          "tools/repro/command/",
          "extras/compare/command/",
          "extras/history/command/",
          "tests/",
          "tests/bench/"}},
        {"sys/",
         {"tools/testing/common/last_words", "support/posix/", "support/text/", "support/input/",
          "harness/", "tools/gate/", "extras/advisor/", "extras/real/live/", "extras/real/engine/",
          "extras/real/episodes/", "extras/real/verify/", "tools/cli/", "tools/repro/command/",
          "extras/compare/command/", "extras/history/command/", "tests/", "tests/bench/"}},
        {"fcntl.h",
         {"support/posix/", "support/input/", "harness/", "tools/gate/", "extras/advisor/",
          "extras/real/live/", "extras/real/engine/", "tools/cli/", "tools/repro/command/",
          "extras/compare/command/", "extras/history/command/", "tests/"}},
        {"fnmatch.h",
         {"support/input/file", "tools/cli/output", "tools/repro/migrations/fingerprints"}},
        {"netdb.h",
         {"extras/advisor/command/probe", "extras/real/live/own/zookeeper", "tests/serve/"}},
        {"dlfcn.h", {"tests/serve/"}},
        {"pthread.h", {"tests/serve/"}},
        {"poll.h",
         {"harness/", "tools/gate/", "extras/real/live/", "extras/real/engine/",
          "extras/advisor/command/probe", "tests/"}},
    };
    return all;
}

/// Headers of the standard library look like none of the others.
bool is_standard(std::string_view name) {
    return name.find_first_of("/.") == std::string_view::npos;
}

/// A header of the kernel or of the C library.
bool is_of_system(std::string_view name) {
    constexpr std::array<std::string_view, 6> folders = {"sys/", "linux/",   "asm/",
                                                         "net/", "netinet/", "arpa/"};
    constexpr std::array<std::string_view, 15> files = {
        "cpuid.h",     "dirent.h", "elf.h",     "fcntl.h",   "grp.h",
        "ifaddrs.h",   "netdb.h",  "poll.h",    "pthread.h", "sched.h",
        "semaphore.h", "spawn.h",  "termios.h", "unistd.h",  "utime.h"};
    return std::ranges::contains(files, name) ||
           std::ranges::any_of(folders, [name](std::string_view f) { return name.starts_with(f); });
}

/// Each model has a folder of its own, and may use the store in `kv`, but no other model. Only
/// `etcd` may use the translator.
bool is_plain_model(std::string_view room) {
    return room.starts_with("extras/models/") && room != "extras/models/kv" &&
           room != "extras/models/etcd";
}

const Arrows* arrows_of(std::string_view room) {
    if (is_plain_model(room)) room = "extras/models/*";
    const auto it = std::ranges::find(arrows(), room, &Arrows::room);
    return it == arrows().end() ? nullptr : &*it;
}

bool reaches(const Arrows& from, std::string_view to) {
    // Remembers its answers, because many chains of includes pass through the same folders.
    static std::map<std::pair<const Arrows*, std::string>, bool> known;
    const auto [answer, is_new] = known.try_emplace({&from, std::string(to)});
    if (is_new)
        answer->second = std::ranges::any_of(from.to, [to](std::string_view next) {
            const Arrows* below = arrows_of(next);
            return next == to || (below != nullptr && reaches(*below, to));
        });
    return answer->second;
}

/// Of the simulator, a property knows what the world reports, and in which units.
constexpr std::array<std::string_view, 2> world_for_properties = {"sim/world_events.hpp",
                                                                  "sim/types.hpp"};

bool is_interface_of_sandbox(std::string_view path) {
    return path == "extras/real/sandbox/world.hpp";
}

bool is_extra(std::string_view path) {
    return path.starts_with("extras/") || path.starts_with("tests/extras/");
}

/// These put the whole program together, or test an extra from a folder that has its tools.
bool may_include_extras(std::string_view path) {
    return path == "tools/program/tools.cpp" || path == "tools/program/lockstep.hpp" ||
           path == "tools/program/services/all_services.cpp" ||
           path == "tests/serve/etcd_model_cases.cpp" || path == "tests/bench/lease/model.cpp";
}

std::optional<std::string> objection_to_guest(std::string_view path, std::string_view name) {
    if (is_standard(name)) return std::nullopt;
    if (path.starts_with("tests/bench/service/")) return std::nullopt;  // a client of real servers
    // Sockets, files and clocks are the whole job of serve/.
    if (path.starts_with("serve/") && !name.starts_with("fmt/")) return std::nullopt;
    // The sandbox imitates the kernel, so it and its tests need all headers of the system.
    if ((path.starts_with("extras/real/sandbox/") || path.starts_with("tests/extras/sandbox/")) &&
        is_of_system(name))
        return std::nullopt;
    for (const Guest& guest : guests()) {
        if (!name.starts_with(guest.header)) continue;
        if (std::ranges::any_of(guest.rooms,
                                [path](std::string_view r) { return path.starts_with(r); }))
            return std::nullopt;
        return "a header that has another room";
    }
    return "a header that has no room";
}

}  // namespace

std::string room_of(std::string_view path) {
    const std::string_view folder = path.substr(0, std::min(path.rfind('/'), path.size()));
    if (folder.starts_with("tests") && !folder.starts_with("tests/bench")) return "tests";
    // These are parts of one room, because they include each other: a run owns its meters and
    // checks, and they fill in the run's outcome.
    for (const char* part : {"checks", "engine", "meters", "result", "services", "workers"})
        if (folder == std::string("harness/") + part) return "harness";
    if (folder == "scenarios/plan") return "scenarios/format";
    if (folder == "harness/demands") return "harness/verdict";
    if (folder == "tools/adversary/futures") return "tools/adversary";
    if (folder == "tools/lease/month") return "tools/lease/scenario";
    if (folder == "tools/repro/migrations") return "tools/repro";
    if (folder == "tools/repro/explain/traces") return "tools/repro/explain";
    for (const std::string_view parent : {"scenarios/services/", "extras/models/"})
        if (folder.starts_with(parent))
            return std::string(folder.substr(0, folder.find('/', parent.size())));
    return arrows_of(folder) != nullptr ? std::string(folder) : std::string();
}

bool arrow_allowed(std::string_view from_room, std::string_view to_room) {
    if (from_room == to_room) return true;
    const Arrows* from = arrows_of(from_room);
    if (from == nullptr || arrows_of(to_room) == nullptr) return false;
    return reaches(*from, is_plain_model(to_room) ? "extras/models/*" : to_room);
}

std::optional<std::string> objection(std::string_view path, const Include& include) {
    const std::string room = room_of(path);
    if (room.empty()) return "a file in no room";
    // Situations reach clocks, processes and sockets only through their engine.
    if ((room == "extras/real/live/situations" || room == "extras/real/engine") &&
        (include.quoted
             ? include.name.starts_with("support/posix/")
             : !is_standard(include.name) || include.name == "chrono" || include.name == "thread" ||
                   include.name == "csignal" || include.name == "ctime"))
        return "situations know the world through their engine alone";
    if (is_extra(include.name) && !is_extra(path) && !may_include_extras(path))
        return "only the extras and tools/program may include an extra";
    if (!include.quoted) return objection_to_guest(path, include.name);
    const std::string to = room_of(include.name);
    if (to.empty()) return "not a path from the root";
    // Two headers are the sandbox's interface. The other files beside them put its parts together.
    if (to == "extras/real/sandbox" && room != to && !is_interface_of_sandbox(include.name))
        return "of the sandbox, others know its interface alone";
    if (room == "extras/real/sandbox" && !is_interface_of_sandbox(path) &&
        to.starts_with("extras/real/sandbox/"))
        return std::nullopt;
    if (!arrow_allowed(room, to)) return room + " may not include " + to;
    if (room.starts_with("properties") && to == "sim" &&
        !std::ranges::contains(world_for_properties, include.name))
        return "of the simulator, properties know its events alone";
    return std::nullopt;
}

}  // namespace lockstep::test::layout
