#include "tests/layout/arrows.hpp"

#include <algorithm>
#include <array>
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
        {"sim", {"core/base"}},
        {"properties", {"core/events", "sim"}},
        {"input", {"text"}},
        {"scenarios", {"input", "core/server", "core/client", "core/resource", "sim"}},
        {"scenarios/audit", {"core/server", "core/client", "core/resource"}},
        {"scenarios/world", {"scenarios", "scenarios/audit"}},
        {"scenarios/services/kv", {"scenarios/world"}},
        {"scenarios/services", {"scenarios/services/kv"}},
        {"scenarios/services/lockstepd",
         {"scenarios/services", "core/node", "core/holder", "properties"}},
        {"scenarios/services/adversary", {"scenarios/services", "core/node", "properties"}},
        {"scenarios/workloads", {"scenarios/world"}},
        {"text", {"core/base"}},
        {"text/plot", {"text"}},
        {"posix", {"core/base"}},
        {"sandbox", {"posix"}},
        {"sandbox/absent", {"sandbox"}},
        {"sandbox/kernel", {"sandbox"}},
        {"sandbox/calls", {"sandbox/kernel"}},
        {"serve/common", {"text", "posix"}},
        {"serve/daemon", {"serve/common", "core/node"}},
        {"serve/ctl", {"serve/common", "core/holder"}},
        {"harness", {"text", "properties", "scenarios/services", "scenarios/workloads"}},
        {"harness/models", {"harness"}},
        {"harness/history_export", {"harness"}},
        {"repro", {"harness"}},
        {"repro/explain", {"repro"}},
        {"repro/shrink", {"repro/explain"}},
        {"repro/timeline", {"repro/explain"}},
        {"lease/logs", {"harness"}},
        {"lease", {"lease/logs", "text/plot"}},
        {"lease/known", {"lease"}},
        {"history", {"repro/timeline", "harness/history_export"}},
        {"live/servers", {"posix"}},
        {"live", {"history", "live/servers", "sandbox"}},
        {"gate", {"repro/shrink", "repro/explain", "posix"}},
        {"live/situations", {"live/servers", "text"}},
        {"live/drivers", {"live/situations", "live"}},
        {"live/real", {"live/drivers"}},
        {"live/simulated", {"live/drivers", "sandbox"}},
        {"live/adapter", {"live/real", "live/simulated"}},
        {"live/explore", {"live/adapter"}},
        {"live/seeds", {"live/explore", "gate"}},
        {"compare", {"repro/shrink", "repro/timeline", "text/plot"}},
        {"cli", {"harness"}},
        {"repro/command", {"cli", "repro/shrink", "repro/timeline", "harness/history_export"}},
        {"gate/command", {"repro/command", "gate"}},
        {"lease/command", {"cli", "lease/known"}},
        {"compare/command", {"cli", "compare"}},
        {"history/command", {"cli", "live"}},
        {"live/command", {"gate/command", "live/seeds"}},
        {"program", {"live/command", "lease/command", "compare/command", "history/command"}},
        {"program/first", {"program"}},
        {"raft_kit", {"program"}},
        {"bench", {"program"}},
        {"bench/simgrid", {}},
        {"bench/service", {"posix"}},
        {"tests", {"serve/daemon", "serve/ctl", "raft_kit", "lease/known"}},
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
        {"fmt/core.h", {""}},
        {"fmt/", {}},  // whoever includes format.h compiles fmt's formatting again, for seconds
        {"boost/", {"sim/fiber"}},
        {"sanitizer/", {"sim/fiber"}},
        {"valgrind/", {"sim/fiber", "bench/"}},
        {"cxxabi.h", {"sim/fiber", "harness/crash_place"}},
        {"backtrace.h", {"harness/crash_place"}},
        {"link.h", {"harness/crash_trap"}},
        {"ucontext.h", {"harness/crash_trap"}},
        {"unwind.h", {"harness/crash_trap"}},
        {"sys/mman.h", {"sim/fiber", "harness/crash_", "tests/fuzz/"}},
        {"toml.hpp", {"scenarios/scenario_toml"}},
        {"toml++/", {"scenarios/scenario_toml"}},
        {"CLI/", {"cli/"}},
        {"nlohmann/",
         {"core/node/parse", "core/node/render", "core/node/json_members", "harness/export_json",
          "repro/timeline/", "gate/gate_json", "gate/baseline", "lease/report_json",
          "compare/compare_json", "live/etcd", "live/lockstepd", "live/guest",
          "live/seeds/merge_json", "input/json_wrappers", "lease/logs/format_prometheus_range",
          "scenarios/services/lockstepd/status_body", "scenarios/services/adversary/http_answers",
          "tests/"}},
        {"rapidcheck", {"tests/rapid/", "tests/support/rapid.hpp"}},
        {"yaml-cpp/", {"tests/released/"}},
        {"catch2/", {"tests/"}},
        {"benchmark/", {"bench/"}},
        {"simgrid/", {"bench/simgrid/"}},
        {"zlib.h",
         {"input/unzip.cpp", "repro/timeline/page_data.cpp", "tests/repro/timeline/",
          "tests/input/"}},
        {"libfccp/", {"lease/logs/table_rows.cpp"}},
        {"pcre2.h", {"lease/logs/line_pattern.cpp"}},
        {"simdjson.h", {"history/json_members.cpp", "scenarios/services/lockstepd/answers.cpp"}},
        {"xxhash.h", {"core/base/blob.cpp"}},
        {"curl/", {"live/http"}},
        {"hiredis/", {"live/redis"}},
        {"zookeeper/", {"live/zookeeper"}},
        {"seccomp.h", {"sandbox/", "tests/sandbox/"}},
        {"linux/", {"live/network", "live/real/loopback"}},
        {"net/", {"live/network"}},
        {"netinet/", {"live/cluster", "live/network", "live/real/loopback", "tests/history/live"}},
        {"malloc.h", {"tests/raft_kit/"}},
        {"grp.h", {"posix/child"}},
        {"sched.h", {"live/network"}},
        // Worker processes, terminals and clocks are the business of what runs the runs.
        {"unistd.h",
         {"sim/fiber", "posix/", "text/", "input/", "harness/", "gate/", "lease/", "live/", "cli/",
          "repro/command/", "compare/command/", "history/command/", "tests/", "bench/"}},
        {"sys/",
         {"posix/", "text/", "input/", "harness/", "gate/", "lease/", "live/", "cli/",
          "repro/command/", "compare/command/", "history/command/", "tests/", "bench/"}},
        {"fcntl.h",
         {"posix/", "input/", "harness/", "gate/", "lease/", "live/", "cli/", "repro/command/",
          "compare/command/", "history/command/", "tests/"}},
        {"fnmatch.h", {"input/file", "repro/former_fingerprints"}},
        {"netdb.h", {"lease/command/probe", "live/zookeeper", "tests/serve/"}},
        {"dlfcn.h", {"tests/serve/"}},
        {"poll.h", {"harness/", "gate/", "live/", "lease/command/probe", "tests/"}},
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
    return std::ranges::find(files, name) != files.end() ||
           std::ranges::any_of(folders, [name](std::string_view f) { return name.starts_with(f); });
}

const Arrows* arrows_of(std::string_view room) {
    // Each service has a folder of its own. All of them may use the store in `kv`.
    // Only `lockstepd` and `adversary` may use the node, and the parts of another service.
    if (room.starts_with("scenarios/services/") && room != "scenarios/services/kv" &&
        room != "scenarios/services/lockstepd" && room != "scenarios/services/adversary")
        room = "scenarios/services";
    const auto it = std::ranges::find(arrows(), room, &Arrows::room);
    return it == arrows().end() ? nullptr : &*it;
}

bool reaches(const Arrows& from, std::string_view to) {
    return std::ranges::any_of(from.to, [to](std::string_view next) {
        const Arrows* below = arrows_of(next);
        return next == to || (below != nullptr && reaches(*below, to));
    });
}

/// Of the simulator, a property knows what the world reports, and in which units.
constexpr std::array<std::string_view, 2> world_for_properties = {"sim/world_events.hpp",
                                                                  "sim/types.hpp"};

bool is_interface_of_sandbox(std::string_view path) {
    return path == "sandbox/world.hpp" || path == "sandbox/request.hpp";
}

std::optional<std::string> objection_to_guest(std::string_view path, std::string_view name) {
    if (is_standard(name)) return std::nullopt;
    if (path.starts_with("bench/service/")) return std::nullopt;  // a client of real servers
    // Sockets, files and clocks are the whole job of serve/.
    if (path.starts_with("serve/") && !name.starts_with("fmt/")) return std::nullopt;
    // The sandbox imitates the kernel, so it and its tests need all headers of the system.
    if ((path.starts_with("sandbox/") || path.starts_with("tests/sandbox/")) && is_of_system(name))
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
    if (folder.starts_with("tests")) return "tests";
    // A service of one file would share the room with all others.
    if (folder == "scenarios/services") return "";
    if (folder.starts_with("scenarios/services/")) {
        const std::size_t end = folder.find('/', std::string_view("scenarios/services/").size());
        return std::string(folder.substr(0, end));
    }
    return arrows_of(folder) != nullptr ? std::string(folder) : std::string();
}

bool arrow_allowed(std::string_view from_room, std::string_view to_room) {
    if (from_room == to_room) return true;
    const Arrows* from = arrows_of(from_room);
    if (from == nullptr || arrows_of(to_room) == nullptr) return false;
    const bool service =
        to_room.starts_with("scenarios/services/") && to_room != "scenarios/services/kv";
    return reaches(*from, service ? std::string_view("scenarios/services") : to_room);
}

std::optional<std::string> objection(std::string_view path, const Include& include) {
    const std::string room = room_of(path);
    if (room.empty()) return "a file in no room";
    // Situations reach clocks, processes and sockets only through their engine.
    if (room == "live/situations" &&
        (include.quoted ? include.name.starts_with("posix/")
                        : (!is_standard(include.name) && include.name != "fmt/core.h") ||
                              include.name == "chrono" || include.name == "thread" ||
                              include.name == "csignal" || include.name == "ctime"))
        return "situations know the world through their engine alone";
    if (!include.quoted) return objection_to_guest(path, include.name);
    const std::string to = room_of(include.name);
    if (to.empty()) return "not a path from the root";
    // Two headers are the sandbox's interface. The other files beside them put its parts together.
    if (to == "sandbox" && room != to && !is_interface_of_sandbox(include.name))
        return "of the sandbox, others know its interface alone";
    if (room == "sandbox" && !is_interface_of_sandbox(path) && to.starts_with("sandbox/"))
        return std::nullopt;
    if (!arrow_allowed(room, to)) return room + " may not include " + to;
    if (room == "properties" && to == "sim" &&
        std::ranges::find(world_for_properties, include.name) == world_for_properties.end())
        return "of the simulator, properties know its events alone";
    return std::nullopt;
}

}  // namespace lockstep::test::layout
