#include "extras/real/engine/environment.hpp"

#include "core/base/joined.hpp"

#include <cstddef>

namespace lockstep::real {

Environment environment_of(const Setup& setup, const Role& role, const std::vector<Node>& servers,
                           const std::filesystem::path& folder) {
    Environment all{{"PYTHONUNBUFFERED=1"}, {}};
    const auto add = [&](const char* variable, const char* placeholder, const std::string& value) {
        all.variables.push_back(variable + ("=" + value));
        all.placeholders[placeholder] = value;
    };
    const auto in_ms = [](Duration span) { return std::to_string(span.ns / milliseconds(1).ns); };
    add("LOCK_NAME", "lock", lock_name);
    add("LOCK_TTL_MS", "ttl_ms", in_ms(setup.ttl));
    all.placeholders["ttl"] = std::to_string((setup.ttl.ns + seconds(1).ns - 1) / seconds(1).ns);
    if (setup.permits > 1) add("LOCK_PERMITS", "permits", std::to_string(setup.permits));
    if (setup.has_readers) add("LOCK_MODE", "mode", role.is_reader ? "shared" : "exclusive");
    if (role.longest_wait) all.variables.push_back("LOCK_WAIT_MS=" + in_ms(*role.longest_wait));
    if (!role.time_zone.empty()) all.variables.push_back("TZ=" + role.time_zone);
    if (servers.empty()) {
        add("LOCK_FILE", "file", folder / lock_name);
        return all;
    }
    add("LOCK_HOST", "host", servers.front().host);
    add("LOCK_PORT", "port", std::to_string(servers.front().ports.front()));
    const bool has_sentinels = setup.teamwork() == Teamwork::Failover;
    if (has_sentinels) add("LOCK_PRIMARY_NAME", "primary_name", primary_name);
    std::vector<std::string> addresses;
    for (std::size_t i = has_sentinels ? first_sentinel : 0; i < servers.size(); ++i)
        addresses.push_back(servers[i].address());
    add("LOCK_SERVERS", "servers", joined(addresses, ","));
    if (setup.server == nullptr) return all;
    for (const std::string& entry : setup.server->client_environment)
        all.variables.push_back(entry);
    if (setup.server->client_settings == nullptr) return all;
    Node entrance = servers.front();
    if (entrance.folder.empty()) entrance.folder = folder;  // a proxy has none
    for (const std::string& entry : setup.server->client_settings(entrance))
        all.variables.push_back(entry);
    return all;
}

}  // namespace lockstep::real
