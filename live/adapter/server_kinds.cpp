#include "live/adapter/server_kinds.hpp"

#include "live/adapter/loopback.hpp"
#include "live/system.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <string_view>
#include <system_error>
#include <unistd.h>

namespace lockstep::adapter {
namespace {

using namespace std::string_literals;
using Steps = std::vector<ServerStep>;

std::string http_get(std::string_view path) {
    return fmt::format("GET {} HTTP/1.1\r\nHost: {}\r\n\r\n", path, loopback_host);
}

std::string settings_file(const std::filesystem::path& path, const std::string& text) {
    std::ofstream(path) << text;  // if this fails, the server says so
    return path.string();
}

Steps redis_steps(const ServerPlace& place) {
    return {{{{place.program, "--port", std::to_string(place.ports[0]), "--bind", loopback_host,
               "--save", "", "--dir", place.folder.string()}},
             place.ports[0],
             {"INFO\r\n", "loading:0", "redis_version:"}}};
}

Steps etcd_steps(const ServerPlace& place) {
    const std::string clients = fmt::format("http://{}:{}", loopback_host, place.ports[0]);
    const std::string peers = fmt::format("http://{}:{}", loopback_host, place.ports[1]);
    // The shortest lease is 1.5 election timeouts, rounded up to seconds.
    return {
        {{{place.program, "--name=n1", "--data-dir=" + (place.folder / "data").string(),
           "--listen-client-urls=" + clients, "--advertise-client-urls=" + clients,
           "--listen-peer-urls=" + peers, "--initial-advertise-peer-urls=" + peers,
           "--initial-cluster=n1=" + peers, "--heartbeat-interval=50", "--election-timeout=250"}},
         place.ports[0],
         {http_get("/version") + http_get("/health"), R"("health":"true")", R"("etcdserver":")"}}};
}

Steps lockstepd_steps(const ServerPlace& place) {
    const std::string data = (place.folder / "data").string();
    Steps steps;
    if (!std::filesystem::exists(data))
        steps.push_back({{{place.program, "init", "--data", data}}});
    steps.push_back({{{place.program, "run", "--data", data, "--listen",
                       fmt::format("{}:{}", loopback_host, place.ports[0])}},
                     place.ports[0],
                     {http_get("/health"), R"("healthy":true)"}});
    return steps;
}

Steps zookeeper_steps(const ServerPlace& place) {
    const std::string settings = settings_file(
        place.folder / "zoo.cfg",
        fmt::format("tickTime=200\nminSessionTimeout=100\nmaxSessionTimeout=2000000000\n"
                    "dataDir={}\nclientPort={}\nclientPortAddress={}\nadmin.enableServer=false\n"
                    "preAllocSize=64\n4lw.commands.whitelist=srvr\n",
                    place.folder.string(), place.ports[0], loopback_host));
    // Without performance data, a killed JVM leaves no file in /tmp.
    return {
        {{{"java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
           "-cp", place.program, "org.apache.zookeeper.server.ZooKeeperServerMain", settings}},
         place.ports[0],
         {"srvr", "Mode: ", "Zookeeper version: "}}};
}

Steps consul_steps(const ServerPlace& place) {
    const std::string settings = settings_file(
        place.folder / "consul.json",
        fmt::format(R"({{"server": true, "bootstrap": true, "node_name": "n1", "bind_addr": "{0}",
            "client_addr": "{0}", "disable_update_check": true, "session_ttl_min": "100ms",
            "performance": {{"raft_multiplier": 1}},
            "ports": {{"http": {1}, "server": {2}, "serf_lan": {3}, "serf_wan": -1, "dns": -1}}}})",
                    loopback_host, place.ports[0], place.ports[1], place.ports[2]));
    // A session needs a node that is registered and healthy.
    return {{{{place.program, "agent", "-config-file=" + settings,
               "-data-dir=" + (place.folder / "data").string()}},
             place.ports[0],
             {http_get("/v1/agent/self") + http_get("/v1/health/node/n1"), R"("Status":"passing")",
              R"("Version":")"}}};
}

/// Logs in as `postgres`, and waits for the message ReadyForQuery.
Probe postgres_login() {
    return {"\0\0\0\x17\0\3\0\0user\0postgres\0\0"s, "Z\0\0\0\5I"s, "server_version\0"s};
}

/// PostgreSQL and pgbouncer refuse to run as root. Gives the folder to the user who runs them then.
std::optional<uid_t> unprivileged_user(const std::filesystem::path& folder) {
    if (::geteuid() != 0) return std::nullopt;
    constexpr uid_t nobody = 65'534;
    posix::checked(::chown(folder.c_str(), nobody, nobody), "cannot give the server its folder");
    return nobody;
}

Steps postgres_at(const ServerPlace& place, std::uint16_t port) {
    const std::optional<uid_t> user = unprivileged_user(place.folder);
    const std::filesystem::path data = place.folder / "data";
    const std::filesystem::path programs = std::filesystem::canonical(place.program).parent_path();
    Steps steps;
    if (!std::filesystem::exists(data))
        steps.push_back(
            {{.command = {(programs / "initdb").string(), "--no-sync", "--auth=trust",
                          "--username=postgres", "--locale=C", "--encoding=UTF8", data.string()},
              .user = user}});
    // Killing a process loses nothing that it has written, so there is no need to sync.
    steps.push_back({{.command = {place.program, "-D", data.string(), "-h", loopback_host, "-p",
                                  std::to_string(port), "-F", "--unix_socket_directories=",
                                  "--shared_buffers=16MB", "--dynamic_shared_memory_type=mmap"},
                      .user = user},
                     port,
                     postgres_login()});
    return steps;
}

Steps postgres_steps(const ServerPlace& place) {
    return postgres_at(place, place.ports[0]);
}

/// Debian has pgbouncer in a folder that only the PATH of root contains.
std::optional<std::string> pgbouncer_program() {
    const auto in_path = posix::installed("pgbouncer");
    return in_path ? in_path : posix::installed("/usr/sbin/pgbouncer");
}

Steps pgbouncer_steps(const ServerPlace& place) {
    Steps steps = postgres_at(place, place.ports[1]);
    const std::string settings = settings_file(
        place.folder / "pgbouncer.ini",
        fmt::format("[databases]\n* = host={0} port={2} user=postgres\n[pgbouncer]\n"
                    "listen_addr = {0}\nlisten_port = {1}\nunix_socket_dir =\nauth_type = any\n"
                    "pool_mode = transaction\nignore_startup_parameters = extra_float_digits\n",
                    loopback_host, place.ports[0], place.ports[1]));
    std::filesystem::permissions(settings, std::filesystem::perms::others_read,
                                 std::filesystem::perm_options::add);
    steps.push_back({{.command = {pgbouncer_program().value_or("pgbouncer"), settings},
                      .user = steps.back().launch.user},
                     place.ports[0],
                     postgres_login()});
    return steps;
}

/// Debian keeps each version of PostgreSQL in a folder of its own, outside PATH.
std::optional<std::string> newest_postgres() {
    std::optional<std::string> found;
    int newest = 0;
    std::error_code none;
    for (const auto& entry : std::filesystem::directory_iterator("/usr/lib/postgresql", none)) {
        const int version = std::atoi(entry.path().filename().c_str());
        const auto program = posix::installed(entry.path() / "bin/postgres");
        if (version <= newest || !program) continue;
        newest = version;
        found = program;
    }
    return found;
}

}  // namespace

const std::vector<ServerKind>& server_kinds() {
    static const std::vector<std::string> login{"PGUSER=postgres", "PGDATABASE=postgres"};
    static const std::vector<ServerKind> all{
        {"redis", "Redis", "redis-server", "apt-get install redis-server", Expiry::Lease,
         Duration{}, redis_steps},
        {"etcd", "etcd", "etcd", "apt-get install etcd-server", Expiry::Lease, seconds(10),
         etcd_steps},
        {"zookeeper", "ZooKeeper", "/usr/share/java/zookeeper.jar", "apt-get install zookeeper",
         Expiry::Lease, seconds(10), zookeeper_steps},
        {"lockstepd", "lockstepd", "lockstepd", live::install_lockstepd, Expiry::Lease, seconds(10),
         lockstepd_steps},
        // A session of 15 s lasts twice as long, and a lock delay of 15 s follows.
        {"consul", "Consul", "consul", "micromamba install -c conda-forge consul", Expiry::Lease,
         seconds(45), consul_steps},
        {"postgres", "PostgreSQL", "postgres", "apt-get install postgresql", Expiry::Connection,
         Duration{}, postgres_steps, login},
        {"pgbouncer", "pgbouncer in transaction mode, PostgreSQL", "postgres",
         "apt-get install postgresql pgbouncer", Expiry::Connection, Duration{}, pgbouncer_steps,
         login},
    };
    return all;
}

const ServerKind* server_kind(const std::string& name) {
    // `lockstep compare` has the second name for its model.
    const std::string wanted = name == "postgresql"        ? "postgres"
                               : name == "postgres-pooled" ? "pgbouncer"
                                                           : name;
    const auto found = std::ranges::find_if(
        server_kinds(), [&](const ServerKind& kind) { return kind.name == wanted; });
    return found == server_kinds().end() ? nullptr : &*found;
}

Result<std::string> find_program(const ServerKind& kind, const std::string& given) {
    const auto missing = [&](const char* program) {
        return Error{fmt::format("{} is not installed. Type: {}", program, kind.install), {}};
    };
    if (kind.steps == pgbouncer_steps && !pgbouncer_program()) return missing("pgbouncer");
    if (!given.empty()) {
        if (auto program = posix::installed(std::filesystem::absolute(given))) return *program;
        return Error{fmt::format("--server: cannot read {}", given), {}};
    }
    auto program = posix::installed(kind.program);
    if (!program && std::string_view(kind.program) == "postgres") program = newest_postgres();
    if (!program) return missing(kind.program);
    return std::filesystem::absolute(*program).string();
}

}  // namespace lockstep::adapter
