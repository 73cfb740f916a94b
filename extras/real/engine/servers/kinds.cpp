#include "extras/real/engine/servers/kinds.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/servers/kubernetes.hpp"
#include "extras/real/engine/servers/mongodb.hpp"
#include "extras/real/engine/servers/mysql.hpp"
#include "extras/real/engine/servers/variables.hpp"
#include "extras/real/engine/servers/versions.hpp"
#include "extras/real/wire/wire.hpp"
#include "support/posix/pipe.hpp"

#include <algorithm>
#include <cstdlib>
#include <fstream>
#include <optional>
#include <string_view>
#include <system_error>
#include <unistd.h>

namespace lockstep::real {
namespace {

using namespace std::string_literals;
using Steps = std::vector<ServerStep>;

std::string http_get(std::string_view path) {
    return fmt::format("GET {} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", path);
}

Steps redis_steps(const ServerPlace& place) {
    const Node& node = place.node();
    Steps steps{{{{place.program, "--port", std::to_string(node.ports[0]), "--bind", node.host,
                   "--save", "", "--dir", node.seen(), "--protected-mode", "no"}},
                 node.ports[0],
                 {"INFO\r\n", "loading:0", "redis_version:"}}};
    // Killing a process loses nothing that it has written, so there is no need to sync.
    std::vector<std::string>& command = steps.front().launch.command;
    if (place.keeps_data)
        command.insert(command.end(), {"--appendonly", "yes", "--appendfsync", "no"});
    return steps;
}

/// The sentinels know each other and the replica from the beginning. Otherwise it would take them
/// ten seconds to find out.
Steps sentinel_steps(const ServerPlace& place) {
    const Node& node = place.node();
    const auto where = [&](std::size_t i) {
        return fmt::format("{} {}", place.nodes[i].host, place.nodes[i].ports[0]);
    };
    std::string text = fmt::format(
        "bind {0}\nport {1}\nprotected-mode no\ndir \"{2}\"\nsentinel myid {3:040x}\n"
        "sentinel monitor {4} {5} 2\nsentinel known-replica {4} {6}\n"
        "sentinel down-after-milliseconds {4} 2000\nsentinel failover-timeout {4} 3000\n",
        node.host, node.ports[0], node.seen(), place.self, primary_name, where(place.primary),
        where(1 - place.primary));
    for (std::size_t i = first_sentinel; i < place.nodes.size(); ++i)
        if (i != place.self)
            text +=
                fmt::format("sentinel known-sentinel {} {} {:040x}\n", primary_name, where(i), i);
    return {{{{place.program, node.write("sentinel.conf", text), "--sentinel"}},
             node.ports[0],
             {"INFO\r\n", "status=ok"}}};
}

Steps redis_failover_steps(const ServerPlace& place) {
    if (place.self >= first_sentinel) return sentinel_steps(place);
    Steps steps = redis_steps(place);
    std::vector<std::string>& command = steps.front().launch.command;
    // By default, the primary waits 5 s for further replicas before it sends its data.
    command.insert(command.end(), {"--repl-diskless-sync", "no"});
    if (place.self == place.primary) return steps;
    const Node& primary = place.nodes.at(place.primary);
    command.insert(command.end(), {"--replicaof", primary.host, std::to_string(primary.ports[0])});
    // A replica that has copied nothing yet cannot be promoted.
    steps.front().probe.ready = "master_link_status:up";
    return steps;
}

Steps etcd_steps(const ServerPlace& place) {
    const Node& node = place.node();
    std::string members;
    for (std::size_t i = 0; i < place.nodes.size(); ++i)
        members +=
            fmt::format("{}n{}=http://{}", i == 0 ? "" : ",", i + 1, place.nodes[i].address(1));
    const std::string clients = "http://" + node.address();
    const std::string peers = "http://" + node.address(1);
    std::vector<std::string> command{place.program,
                                     fmt::format("--name=n{}", place.self + 1),
                                     "--data-dir=" + node.seen("data"),
                                     "--listen-client-urls=" + clients,
                                     "--advertise-client-urls=" + clients,
                                     "--listen-peer-urls=" + peers,
                                     "--initial-advertise-peer-urls=" + peers,
                                     "--initial-cluster=" + members};
    // The shortest lease is 1.5 election timeouts, rounded up to seconds. A cluster keeps the
    // defaults, so that a busy machine causes no elections.
    if (place.nodes.size() == 1)
        command.insert(command.end(), {"--heartbeat-interval=50", "--election-timeout=250"});
    else
        command.emplace_back("--log-level=error");
    return {
        {{command},
         node.ports[0],
         {http_get("/version") + http_get("/health"), R"("health":"true")", R"("etcdserver":")"}}};
}

/// A node that joins does not vote until the caller promotes it.
Steps lockstepd_steps(const ServerPlace& place) {
    const Node& node = place.node();
    const std::string data = node.seen("data");
    Steps steps;
    const bool is_new = !std::filesystem::exists(node.folder / "data");
    if (is_new && place.self == 0)
        steps.push_back({{{place.program, "init", "--data", data}}});
    else if (is_new)
        steps.push_back(
            {{{place.program, "join", "--data", data, "--server",
               "http://" + place.nodes.front().address(), "--address", node.address()}}});
    steps.push_back({{{place.program, "run", "--data", data, "--listen", node.address()}},
                     node.ports[0],
                     {http_get("/health"), R"("healthy":true)"}});
    return steps;
}

/// Each node records its events, so that the properties can judge it.
Steps lockstepd_cluster_steps(const ServerPlace& place) {
    Steps steps = lockstepd_steps(place);
    std::vector<std::string>& run = steps.back().launch.command;
    run.insert(run.end(), {"--events", place.node().seen("events")});
    // Nobody else can reach the network of a test.
    if (!place.node().host.starts_with("127.")) run.emplace_back("--insecure");
    const bool joins = place.self > 0 && steps.size() > 1;
    if (!joins) return steps;
    // A new cluster numbers its members in the order in which they join.
    const std::string promote = fmt::format(
        "POST /cluster/members/{}/promote HTTP/1.1\r\nHost: 127.0.0.1\r\n"
        "Content-Type: application/json\r\nContent-Length: 2\r\n\r\n{{}}",
        place.self + 1);
    steps.push_back({{}, place.node().ports[0], {promote, R"("done":true)"}});
    return steps;
}

Steps zookeeper_steps(const ServerPlace& place) {
    const Node& node = place.node();
    const bool is_alone = place.nodes.size() == 1;
    std::string text = fmt::format(
        "tickTime={}\ninitLimit=20\nsyncLimit=4\nminSessionTimeout=100\n"
        "maxSessionTimeout=2000000000\ndataDir={}\nclientPort={}\nclientPortAddress={}\n"
        "admin.enableServer=false\npreAllocSize=64\n4lw.commands.whitelist=srvr\n",
        is_alone ? 200 : 500, node.seen(), node.ports[0], node.host);
    for (std::size_t i = 0; !is_alone && i < place.nodes.size(); ++i)
        text += fmt::format("server.{}={}:{}\n", i + 1, place.nodes[i].address(1),
                            place.nodes[i].ports[2]);
    node.write("myid", fmt::format("{}\n", place.self + 1));
    // Without performance data, a killed JVM leaves no file in /tmp.
    return {{{{"java", "-Xmx128m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
               "-XX:-UsePerfData", "-cp", place.program,
               is_alone ? "org.apache.zookeeper.server.ZooKeeperServerMain"
                        : "org.apache.zookeeper.server.quorum.QuorumPeerMain",
               node.write("zoo.cfg", text)}},
             node.ports[0],
             {"srvr", "Mode: ", "Zookeeper version: "}}};
}

Steps consul_steps(const ServerPlace& place) {
    const Node& node = place.node();
    const std::string settings = node.write(
        "consul.json",
        fmt::format(R"({{"server": true, "bootstrap": true, "node_name": "n1", "bind_addr": "{0}",
            "client_addr": "{0}", "disable_update_check": true, "session_ttl_min": "100ms",
            "performance": {{"raft_multiplier": 1}},
            "ports": {{"http": {1}, "server": {2}, "serf_lan": {3}, "serf_wan": -1, "dns": -1}}}})",
                    node.host, node.ports[0], node.ports[1], node.ports[2]));
    // Since 1.14, a server also listens on port 8503. Older versions refuse the setting for it.
    const std::string newer = node.seen("ports.json");
    constexpr const char* choose_ports = R"(version=$("$0" version) || exit
        case $version in
            "Consul v0."* | "Consul v1."[0-9].* | "Consul v1.1"[0-3].*) echo '{}' ;;
            *) echo '{"ports": {"grpc_tls": -1}}' ;;
        esac > "$1")";
    // A session needs a node that is registered and healthy.
    return {{{{"/bin/sh", "-c", choose_ports, place.program, newer}}},
            {{{place.program, "agent", "-config-file=" + settings, "-config-file=" + newer,
               "-data-dir=" + node.seen("data")}},
             node.ports[0],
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
    const std::optional<uid_t> user = unprivileged_user(place.node().folder);
    const std::string data = place.node().seen("data");
    const std::filesystem::path programs = std::filesystem::canonical(place.program).parent_path();
    Steps steps;
    if (!std::filesystem::exists(place.node().folder / "data"))
        steps.push_back({{.command = {(programs / "initdb").string(), "--no-sync", "--auth=trust",
                                      "--username=postgres", "--locale=C", "--encoding=UTF8", data},
                          .user = user}});
    // Killing a process loses nothing that it has written, so there is no need to sync.
    steps.push_back({{.command = {place.program, "-D", data, "-h", place.node().host, "-p",
                                  std::to_string(port), "-F", "--unix_socket_directories=",
                                  "--shared_buffers=16MB", "--dynamic_shared_memory_type=mmap"},
                      .user = user},
                     port,
                     postgres_login()});
    return steps;
}

Steps postgres_steps(const ServerPlace& place) {
    return postgres_at(place, place.node().ports[0]);
}

/// Debian has pgbouncer in a folder that only the PATH of root contains.
std::optional<std::string> pgbouncer_program() {
    const auto in_path = posix::installed("pgbouncer");
    return in_path ? in_path : posix::installed("/usr/sbin/pgbouncer");
}

Steps pgbouncer_steps(const ServerPlace& place) {
    Steps steps = postgres_at(place, place.node().ports[1]);
    const std::string settings = place.node().write(
        "pgbouncer.ini",
        fmt::format("[databases]\n* = host={0} port={2} user=postgres\n[pgbouncer]\n"
                    "listen_addr = {0}\nlisten_port = {1}\nunix_socket_dir =\nauth_type = any\n"
                    "pool_mode = transaction\nignore_startup_parameters = extra_float_digits\n",
                    place.node().host, place.node().ports[0], place.node().ports[1]));
    std::filesystem::permissions(place.node().folder / "pgbouncer.ini",
                                 std::filesystem::perms::others_read,
                                 std::filesystem::perm_options::add);
    steps.push_back({{.command = {pgbouncer_program().value_or("pgbouncer"), settings},
                      .user = steps.back().launch.user},
                     place.node().ports[0],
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

std::string Node::address(std::size_t port) const {
    return fmt::format("{}:{}", host, ports[port]);
}

std::string Node::seen(const std::string& file) const {
    const std::filesystem::path& top = seen_folder.empty() ? folder : seen_folder;
    return file.empty() ? top : top / file;
}

std::string Node::write(const std::string& file, const std::string& text) const {
    std::ofstream(folder / file) << text;  // if this fails, the program that reads it says so
    return seen(file);
}

// NOLINTNEXTLINE(readability-function-size): it is a table
const std::vector<ServerKind>& server_kinds() {
    static const std::vector<std::string> login{"PGUSER=postgres", "PGDATABASE=postgres"};
    // A client that learned the members' own addresses would go around the proxies.
    static const std::vector<std::string> fixed_servers{"LOCKSTEP_FIXED_SERVERS=1"};
    constexpr const char* get_redis = "apt-get install redis-server";
    constexpr const char* get_etcd = "apt-get install etcd-server";
    constexpr const char* get_zookeeper = "apt-get install zookeeper";
    constexpr const char* get_lockstepd = "script/bootstrap --serve && script/build dev lockstepd";
    constexpr const char* zookeeper_jar = "/usr/share/java/zookeeper.jar";
    constexpr Decoder resp{redis_wire};
    constexpr Decoder http{http_wire};
    constexpr Decoder none{};
    // clang-format off
    static const std::vector<ServerKind> all{
        {.name = "redis", .product = "Redis", .program = "redis-server", .install = get_redis,
         .port = 6379, .variables = redis_variables, .decoder = resp,
         .expiry = Expiry::Lease, .slowness = {}, .steps = redis_steps,
         .product_in = redis_product},
        {.name = "redlock", .product = "Redis", .program = "redis-server", .install = get_redis,
         .port = 6379, .variables = redlock_variables, .decoder = resp,
         .expiry = Expiry::Lease, .slowness = {}, .steps = redis_steps,
         .nodes = 3, .teamwork = Teamwork::Independent, .product_in = redis_product},
        {.name = "redis-failover", .product = "Redis", .program = "redis-server",
         .install = get_redis, .port = 6379, .variables = sentinel_variables, .decoder = resp,
         .expiry = Expiry::Lease, .slowness = seconds(15), .steps = redis_failover_steps,
         .nodes = first_sentinel + 3, .teamwork = Teamwork::Failover,
         .leads = {"INFO\r\n", "role:master"}, .product_in = redis_product},
        {.name = "etcd", .product = "etcd", .program = "etcd", .install = get_etcd,
         .port = 2379, .variables = etcd_variables, .decoder = http,
         .expiry = Expiry::Lease, .slowness = seconds(10), .steps = etcd_steps},
        {.name = "etcd-cluster", .product = "etcd", .program = "etcd", .install = get_etcd,
         .port = 2379, .variables = etcd_variables, .decoder = http,
         .expiry = Expiry::Lease, .slowness = seconds(15), .steps = etcd_steps,
         .nodes = 3, .teamwork = Teamwork::Consensus,
         .leads = {http_get("/metrics"), "\netcd_server_is_leader 1"}},
        {.name = "zookeeper", .product = "ZooKeeper", .program = zookeeper_jar,
         .install = get_zookeeper, .port = 2181, .variables = zookeeper_variables, .decoder = none,
         .expiry = Expiry::Lease, .slowness = seconds(10), .steps = zookeeper_steps},
        {.name = "zookeeper-cluster", .product = "ZooKeeper", .program = zookeeper_jar,
         .install = get_zookeeper, .port = 2181, .variables = zookeeper_variables, .decoder = none,
         .expiry = Expiry::Lease, .slowness = seconds(15), .steps = zookeeper_steps,
         .nodes = 3, .teamwork = Teamwork::Consensus, .leads = {"srvr", "Mode: leader"}},
        {.name = "lockstepd", .product = "lockstepd", .program = "lockstepd",
         .install = get_lockstepd, .port = 7400, .variables = lockstepd_variables, .decoder = http,
         .expiry = Expiry::Lease, .slowness = seconds(10), .steps = lockstepd_steps,
         .client_environment = fixed_servers},
        {.name = "lockstepd-cluster", .product = "lockstepd", .program = "lockstepd",
         .install = get_lockstepd, .port = 7400, .variables = lockstepd_variables, .decoder = http,
         .expiry = Expiry::Lease, .slowness = seconds(15), .steps = lockstepd_cluster_steps,
         .nodes = 3, .teamwork = Teamwork::Consensus,
         .leads = {http_get("/metrics"), "\nlockstep_is_leader{shard=\"0\"} 1"},
         .client_environment = fixed_servers, .grows_by_joining = true},
        {.name = "consul", .product = "Consul", .program = "consul",
         .install = "micromamba install -c conda-forge consul",
         .port = 8500, .variables = consul_variables, .decoder = http,
         // A session of 15 s lasts twice as long, and a lock delay of 15 s follows.
         .expiry = Expiry::Lease, .slowness = seconds(45), .steps = consul_steps},
        {.name = "kubernetes", .product = "Kubernetes", .program = "kube-apiserver",
         .install = "micromamba install -c conda-forge kubernetes-server",
         .port = 6443, .variables = nullptr, .decoder = none,
         .expiry = Expiry::Lease, .slowness = seconds(10), .steps = kubernetes_steps,
         .client_settings = kubernetes_client_settings,
         // Candidates see renewals in whole seconds, which makes a lease of 2 s unsafe.
         .default_ttl = "15s"},
        {.name = "postgres", .product = "PostgreSQL", .program = "postgres",
         .install = "apt-get install postgresql",
         .port = 5432, .variables = postgres_variables, .decoder = {postgres_wire},
         .expiry = Expiry::Connection, .slowness = {}, .steps = postgres_steps,
         .client_environment = login, .other_program = newest_postgres, .reusable_files = "data"},
        {.name = "pgbouncer", .product = "pgbouncer in transaction mode, PostgreSQL",
         .program = "postgres", .install = "apt-get install postgresql pgbouncer",
         .port = 6432, .variables = postgres_variables, .decoder = {postgres_wire},
         .expiry = Expiry::Connection, .slowness = {}, .steps = pgbouncer_steps,
         .client_environment = login, .other_program = newest_postgres, .reusable_files = "data"},
        {.name = "mysql", .product = "MySQL", .program = "mariadbd",
         .install = "apt-get install mariadb-server",
         .port = 3306, .variables = mysql_variables,
         .decoder = {.make = mysql_wire, .server_speaks_first = true},
         .expiry = Expiry::Connection, .slowness = {}, .steps = mysql_steps,
         .other_program = debians_mariadb, .reusable_files = "data",
         .product_in = mysql_product},
        {.name = "mongodb", .product = "MongoDB", .program = "mongod",
         .install = "micromamba install -c conda-forge mongodb=7",
         .port = 27017, .variables = mongodb_variables, .decoder = {mongodb_wire},
         // An index with a time to live removes documents once a minute.
         .expiry = Expiry::Lease, .slowness = seconds(60), .steps = mongodb_steps,
         .reusable_files = "data", .product_in = mongodb_product},
        // Locks in files need no server.
        {.name = "file", .product = "files", .program = "", .install = "",
         .port = 0, .variables = nullptr, .decoder = none,
         .expiry = Expiry::Connection, .slowness = {}, .steps = nullptr, .nodes = 0},
    };
    // clang-format on
    return all;
}

std::vector<std::string> server_names() {
    std::vector<std::string> names;
    for (const ServerKind& kind : server_kinds()) names.emplace_back(kind.name);
    return names;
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
    if (kind.nodes == 0 && !given.empty())
        return Error{"--server: locks in files have no server; leave it out", {}};
    if (kind.nodes == 0) return std::string();
    if (kind.steps == kubernetes_steps) return find_api_server(kind, given);
    const auto missing = [&](const char* program) {
        return Error{fmt::format("{} is not installed. Type: {}", program, kind.install), {}};
    };
    if (kind.steps == pgbouncer_steps && !pgbouncer_program()) return missing("pgbouncer");
    if (!given.empty()) {
        if (auto program = posix::installed(std::filesystem::absolute(given))) return *program;
        return Error{fmt::format("--server: cannot read {}", given), {}};
    }
    auto program = posix::installed(kind.program);
    if (!program && kind.other_program != nullptr) program = kind.other_program();
    if (!program) return missing(kind.program);
    return std::filesystem::absolute(*program).string();
}

std::string reusable_files(const ServerKind& kind) {
    return kind.reusable_files;
}

std::uint16_t usual_port(const ServerKind& kind, std::size_t node) {
    constexpr std::size_t of_sentinel = 26379;
    if (kind.teamwork == Teamwork::Failover && node >= first_sentinel)
        return static_cast<std::uint16_t>(of_sentinel + node - first_sentinel);
    return static_cast<std::uint16_t>(kind.port + node);
}

std::string node_name(const ServerKind& kind, std::size_t node) {
    return kind.teamwork == Teamwork::Failover && node >= first_sentinel
               ? fmt::format("sentinel-{}", node - first_sentinel + 1)
               : fmt::format("n{}", node + 1);
}

std::string version_in(const ServerKind& kind, const Probe& probe, const std::string& answer) {
    if (!probe.version.empty()) return fmt::format("{} {}", kind.product, probe.version);
    const std::size_t at = answer.find(probe.before_version);
    if (probe.before_version.empty() || at == std::string::npos) return "";
    if (kind.product_in != nullptr) return kind.product_in(answer);
    const std::string rest = answer.substr(at + probe.before_version.size());
    return fmt::format("{} {}", kind.product,
                       rest.substr(0, rest.find_first_not_of("0123456789.")));
}

std::string old_leader_limit(const ServerKind& kind, const std::string& version) {
    if (kind.teamwork == Teamwork::Failover)
        return "the old primary grants locks until the sentinels demote it";
    const EtcdVersion etcd(version);
    if (etcd.old_leader_revokes)
        return "the old leader revokes valid leases (etcd issue 15247, rarer since 3.4.31 and "
               "3.5.13)";
    if (etcd.old_leader_may_revoke)
        return "the old leader can revoke valid leases, despite the fix of etcd issue 15247";
    return "";
}

}  // namespace lockstep::real
