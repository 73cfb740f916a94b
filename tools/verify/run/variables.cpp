#include "tools/verify/run/variables.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "tools/live/drivers/shell.hpp"
#include "tools/live/simulated/guest_environment.hpp"

#include <span>

namespace lockstep::adapter {
namespace {

using Variables = std::vector<std::string>;

std::string addresses_of(std::span<const live::Node> nodes, const char* scheme = "") {
    std::vector<std::string> all;
    for (const live::Node& node : nodes) all.push_back(scheme + node.address());
    return joined(all, ",");
}

Variables variables_of(const Setup& service, std::span<const live::Node> nodes) {
    const live::Node& first = nodes.front();
    const std::string address = first.address();
    const auto host_and_port = [&](const char* prefix) {
        return Variables{fmt::format("{}HOST={}", prefix, first.host),
                         fmt::format("{}PORT={}", prefix, first.ports[0])};
    };
    if (service.server == nullptr)
        return overlaid(host_and_port("SERVER_"), {"SERVER_URL=http://" + address});
    if (service.server->client_settings != nullptr) return service.server->client_settings(first);
    if (service.runs_on("PostgreSQL"))
        return overlaid(
            host_and_port("PG"),
            {"PGUSER=postgres", "PGDATABASE=postgres", "PGSSLMODE=disable",
             fmt::format("DATABASE_URL=postgresql://postgres@{}/postgres", address),
             fmt::format("JDBC_DATABASE_URL=jdbc:postgresql://{}/postgres?user=postgres",
                         address)});
    if (service.runs_on("Redis")) {
        Variables all = overlaid(host_and_port("REDIS_"), {"REDIS_URL=redis://" + address});
        if (service.teamwork() == Teamwork::Independent)
            all.push_back("REDIS_URLS=" + addresses_of(nodes, "redis://"));
        if (service.teamwork() != Teamwork::Failover) return all;
        return overlaid(all,
                        {"REDIS_SENTINELS=" + addresses_of(nodes.subspan(live::first_sentinel)),
                         fmt::format("REDIS_PRIMARY_NAME={}", live::primary_name)});
    }
    if (service.runs_on("etcd"))
        return {"ETCD_ENDPOINTS=" + addresses_of(nodes, "http://"),
                "ETCDCTL_ENDPOINTS=" + addresses_of(nodes, "http://")};
    if (service.runs_on("ZooKeeper")) return {"ZOOKEEPER_HOSTS=" + addresses_of(nodes)};
    if (service.runs_on("Consul")) return {"CONSUL_HTTP_ADDR=" + address};
    return {"LOCKSTEP_SERVER=" + addresses_of(nodes)};
}

}  // namespace

sandbox::Launch launch_of(const std::string& command, const std::string& machine,
                          const Setup& setup, const std::vector<live::Node>& nodes) {
    Variables all =
        users_environment(std::filesystem::path(sandbox::guest_folder) / machine, command);
    // These would lead to the user's real servers, or through a proxy that does not exist here.
    std::erase_if(all, [](const std::string& entry) {
        for (const char* name : {"PGHOSTADDR=", "PGSERVICE=", "http_proxy=", "HTTP_PROXY=",
                                 "https_proxy=", "HTTPS_PROXY=", "all_proxy=", "ALL_PROXY="})
            if (entry.starts_with(name)) return true;
        return false;
    });
    all =
        overlaid(all, {"PYTHONUNBUFFERED=1", fmt::format("SHARED_DIR={}", sandbox::shared_folder)});
    std::string filled = command;
    std::span<const live::Node> rest = nodes;
    for (const Setup& service : setup.parts) {
        if (service.servers() == 0) continue;
        all = overlaid(all, variables_of(service, rest.first(service.servers())));
        if (service.server == nullptr)
            filled = filled_in(command, {{"host", rest.front().host},
                                         {"port", std::to_string(rest.front().ports[0])}});
        rest = rest.subspan(service.servers());
    }
    std::erase_if(all, [](const std::string& entry) { return entry.find('=') == entry.npos; });
    return {.command = in_shell(filled).command, .environment = all, .joins_errors = true};
}

}  // namespace lockstep::adapter
