#include "extras/real/engine/servers/variables.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "support/text/lists.hpp"

namespace lockstep::real {
namespace {

std::string addresses_of(std::span<const Node> nodes, const char* scheme = "") {
    return joined(mapped(nodes, [&](const Node& node) { return scheme + node.address(); }), ",");
}

}  // namespace

std::vector<std::string> host_and_port(const char* prefix, const Node& node,
                                       const std::vector<std::string>& more) {
    std::vector<std::string> all{fmt::format("{}HOST={}", prefix, node.host),
                                 fmt::format("{}PORT={}", prefix, node.ports[0])};
    all.append_range(more);
    return all;
}

std::vector<std::string> redis_variables(std::span<const Node> nodes) {
    return host_and_port("REDIS_", nodes.front(), {"REDIS_URL=redis://" + nodes.front().address()});
}

std::vector<std::string> redlock_variables(std::span<const Node> nodes) {
    std::vector<std::string> all = redis_variables(nodes);
    all.push_back("REDIS_URLS=" + addresses_of(nodes, "redis://"));
    return all;
}

std::vector<std::string> sentinel_variables(std::span<const Node> nodes) {
    std::vector<std::string> all = redis_variables(nodes);
    all.push_back("REDIS_SENTINELS=" + addresses_of(nodes.subspan(first_sentinel)));
    all.push_back(fmt::format("REDIS_PRIMARY_NAME={}", primary_name));
    return all;
}

std::vector<std::string> etcd_variables(std::span<const Node> nodes) {
    return {"ETCD_ENDPOINTS=" + addresses_of(nodes, "http://"),
            "ETCDCTL_ENDPOINTS=" + addresses_of(nodes, "http://")};
}

std::vector<std::string> zookeeper_variables(std::span<const Node> nodes) {
    return {"ZOOKEEPER_HOSTS=" + addresses_of(nodes)};
}

std::vector<std::string> lockstepd_variables(std::span<const Node> nodes) {
    return {"LOCKSTEP_SERVER=" + addresses_of(nodes)};
}

std::vector<std::string> consul_variables(std::span<const Node> nodes) {
    return {"CONSUL_HTTP_ADDR=" + nodes.front().address()};
}

std::vector<std::string> postgres_variables(std::span<const Node> nodes) {
    const std::string address = nodes.front().address();
    return host_and_port(
        "PG", nodes.front(),
        {"PGUSER=postgres", "PGDATABASE=postgres", "PGSSLMODE=disable",
         fmt::format("DATABASE_URL=postgresql://postgres@{}/postgres", address),
         fmt::format("JDBC_DATABASE_URL=jdbc:postgresql://{}/postgres?user=postgres", address)});
}

}  // namespace lockstep::real
