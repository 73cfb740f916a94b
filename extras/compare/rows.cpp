#include "extras/compare/rows.hpp"

#include "core/base/format.hpp"
#include "core/base/joined.hpp"
#include "harness/services.hpp"
#include "scenarios/format/scenario_fields.hpp"

#include <algorithm>
#include <array>
#include <string_view>

namespace lockstep::compare {
namespace {

using Settings = std::vector<std::string>;

/// The first service only explains something (docs/other-locks/incidents.md). The second has the
/// leases of `raft`, and would repeat its row. The third takes no faults.
constexpr std::array<std::string_view, 3> only_by_name{"redlock-with-tokens", "lockstepd",
                                                       "adversary"};

struct ServiceRows {
    const char* service;
    Settings needs;
    /// One row each. The first one has the service's defaults.
    std::vector<Settings> rows;
    const systems::System* system = nullptr;
    // For services that are no known system.
    const char* client = "-";
    Duration lease = {};        ///< zero: the lock has no lease
    Duration renew_every = {};  ///< with that lease; zero: as the model chooses
};

/// To add a row, add its settings to the service. To add a service, add a line.
const std::vector<ServiceRows>& table() {
    static const Settings redisson{"service_settings.wake_up=message"};
    static const Settings linux_tcp{"network.connection_timeout=15m"};
    static const Settings durable{"appendonly=yes", "appendfsync=always"};
    static const std::vector<ServiceRows> all = {
        {"raft",
         {},
         {{}, {"lease.checkpoint_every=1s"}},
         nullptr,
         "Lockstep's own",
         scenario::Lease().ttl.max},
        {"redis", redisson, {{}, durable, {"renewal=none"}}, &systems::redis},
        {"redis-failover",
         redisson,
         {{}, {"down_after=5s", "wait_for_replicas=1"}},
         &systems::redis},
        {"redlock",
         {"cluster.servers=5"},
         {{}, {"delayed_restart=true"}, durable},
         nullptr,
         "node-redlock 5.0.0-beta.2",
         seconds(10)},
        {"zookeeper", {}, {{}, {"watches=lock"}}, &systems::zookeeper},
        {"etcd", {}, {{}, {"old_leader_revokes=true"}}, &systems::etcd},
        {"consul", {}, {{}, {"agent_fails_too=true"}}, &systems::consul},
        {"kubernetes", {}, {{}, {"release_on_cancel=true"}}, &systems::kubernetes},
        {"dynamodb", {}, {{}}, &systems::dynamodb},
        {"postgres", linux_tcp, {{}}, nullptr, "SQL of PostgreSQL 15"},
        {"postgres-pooled", linux_tcp, {{}, {"lock=transaction"}}, nullptr, "SQL of PostgreSQL 15"},
        {"chubby", {}, {{}}, nullptr, "as in the paper of 2006", seconds(12)},
        {"consumers",
         {},
         {{}, {"stops_in_time=true"}},
         nullptr,
         "as in Kafka",
         seconds(45),
         seconds(3)},
        {"none", {}, {{}, {"resource.kind=row"}}},
    };
    return all;
}

/// The scenarios have three servers, unless the service cannot work with three.
Settings servers_for(const harness::ServiceEntry& service) {
    constexpr std::uint32_t usual = 3;
    const std::uint32_t servers =
        std::clamp(usual, service.face.least_servers, service.face.most_servers);
    return servers == usual ? Settings() : Settings{fmt::format("cluster.servers={}", servers)};
}

std::vector<Row> rows_of(const harness::ServiceEntry& service) {
    const auto found = std::ranges::find_if(
        table(), [&](const ServiceRows& r) { return r.service == service.built_in_as; });
    Settings needs = servers_for(service);
    if (found == table().end()) return {{service.name, needs, {}}};
    needs.append_range(found->needs);
    std::vector<Row> rows;
    Row row{service.name, needs, {}, found->client, found->system, found->lease};
    if (const systems::System* system = found->system) {
        row.client = fmt::format("{} {}", system->client, system->version);
        row.lease = system->granted(system->lease);
    }
    row.has_lease = row.lease > Duration{};
    for (const Settings& changes : found->rows) rows.emplace_back(row).changes = changes;
    return rows;
}

}  // namespace

std::string full_setting(const std::string& change) {
    return !change.substr(0, change.find('=')).contains('.') ? "service_settings." + change
                                                             : change;
}

std::vector<std::string> Row::sets() const {
    std::vector<std::string> all{"service=" + service};
    all.append_range(needs);
    for (const std::string& change : changes) all.push_back(full_setting(change));
    return all;
}

std::vector<std::string> Row::lease_sets(const std::vector<std::string>& user_sets) const {
    const auto sets_lease = [](const std::string& set) { return set.starts_with("lease.ttl="); };
    if (lease == Duration{} || std::ranges::any_of(user_sets, sets_lease)) return {};
    Settings sets{"lease.ttl=" + scenario::text_of(lease)};
    for (const ServiceRows& known : table())
        if (known.renew_every > Duration{} && harness::name_of_built_in(known.service) == service)
            sets.push_back("lease.renew_every=" + scenario::text_of(known.renew_every));
    return sets;
}

Result<std::vector<Row>> rows_of(const std::vector<std::string>& services) {
    std::vector<std::string> known;
    for (const harness::ServiceEntry& entry : harness::services()) known.push_back(entry.name);
    std::vector<Row> rows;
    for (const std::string& service : services.empty() ? known : services) {
        const harness::ServiceEntry* entry = harness::find_service(service);
        if (entry == nullptr)
            return Error{fmt::format("no service is called '{}'; expected {}{}", service,
                                     joined(known), scenario::did_you_mean(service, known)),
                         {}};
        if (services.empty() && std::ranges::contains(only_by_name, entry->built_in_as)) continue;
        for (Row& row : rows_of(*entry)) rows.push_back(std::move(row));
    }
    return rows;
}

}  // namespace lockstep::compare
