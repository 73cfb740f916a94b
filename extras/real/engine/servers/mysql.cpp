#include "extras/real/engine/servers/mysql.hpp"

#include "core/base/format.hpp"
#include "extras/real/engine/servers/variables.hpp"

#include <filesystem>
#include <string_view>
#include <unistd.h>

namespace lockstep::real {
namespace {

/// A greeting has these bytes between the first of its size and the server's version.
constexpr std::string_view before_mysql_version("\0\0\0\n", 4);

/// Returns the script that makes the first files. An unpacked archive of MariaDB has it elsewhere.
std::string mariadb_installer(const std::string& program) {
    const std::filesystem::path prefix =
        std::filesystem::canonical(program).parent_path().parent_path();
    return posix::installed(prefix / "scripts/mariadb-install-db")
        .value_or(prefix / "bin/mariadb-install-db");
}

/// Small files are quick to copy for each run. The sandbox has no asynchronous IO.
posix::Launch mariadb_launch(const std::string& program, const Node& node,
                             const std::vector<std::string>& more) {
    std::vector<std::string> words{program,
                                   "--no-defaults",
                                   "--datadir=" + node.seen("data"),
                                   "--skip-name-resolve",
                                   "--character-set-server=utf8mb4",
                                   "--innodb-use-native-aio=0",
                                   "--innodb-buffer-pool-size=16M",
                                   "--innodb-log-buffer-size=2M",
                                   "--innodb-log-file-size=4M",
                                   "--innodb-data-file-path=ibdata1:4M:autoextend",
                                   "--innodb-temp-data-file-path=ibtmp1:4M:autoextend",
                                   "--aria-pagecache-buffer-size=1M",
                                   "--key-buffer-size=1M",
                                   "--performance-schema=0"};
    if (::geteuid() == 0) words.emplace_back("--user=root");
    words.append_range(more);
    return {words};
}

}  // namespace

std::optional<std::string> debians_mariadb() {
    return posix::installed("/usr/sbin/mariadbd");
}

std::vector<ServerStep> mysql_steps(const ServerPlace& place) {
    const Node& node = place.node();
    std::vector<ServerStep> steps;
    if (!std::filesystem::exists(node.folder / "data"))
        steps.push_back({mariadb_launch(mariadb_installer(place.program), node,
                                        {"--auth-root-authentication-method=normal"})});
    steps.push_back({mariadb_launch(place.program, node,
                                    {"--skip-grant-tables", "--bind-address=" + node.host,
                                     fmt::format("--port={}", node.ports[0]),
                                     "--socket=", "--pid-file=" + node.seen("pid")}),
                     node.ports[0],
                     {"", "_password", std::string(before_mysql_version)}});
    return steps;
}

std::vector<std::string> mysql_variables(std::span<const Node> nodes) {
    const Node& node = nodes.front();
    const std::string url = fmt::format("mysql://root@{}/test", node.address());
    return host_and_port(
        "MYSQL_", node,
        {fmt::format("MYSQL_TCP_PORT={}", node.ports[0]), "MYSQL_USER=root", "MYSQL_DATABASE=test",
         "MYSQL_URL=" + url, "DATABASE_URL=" + url,
         fmt::format("JDBC_DATABASE_URL=jdbc:mysql://{}/test?user=root", node.address())});
}

std::string mysql_product(const std::string& greeting) {
    std::string version =
        greeting.substr(greeting.find(before_mysql_version) + before_mysql_version.size());
    // MariaDB 10 puts this before its version, for old replicas.
    constexpr std::string_view for_replicas = "5.5.5-";
    if (version.starts_with(for_replicas)) version.erase(0, for_replicas.size());
    return "MariaDB " + version.substr(0, version.find_first_not_of("0123456789."));
}

std::string mysql_advice(const std::string& error) {
    // FLUSH PRIVILEGES succeeds, but turns the checks on. Then nobody can log in.
    for (const char* refusal :
         {"--skip-grant-tables", "is not allowed to connect to this", "Access denied for user"})
        if (error.contains(refusal))
            return "\nThis MySQL accepts any user and password with all rights, so it cannot "
                   "manage users.\n"
                   "Leave out CREATE USER, ALTER USER, GRANT and FLUSH PRIVILEGES. To test with "
                   "real users, start\n"
                   "your own server with --server-command.";
    return "";
}

}  // namespace lockstep::real
