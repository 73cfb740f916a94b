#include "scenarios/format/scenario.hpp"

#include "core/base/format.hpp"
#include "scenarios/format/operations.hpp"

#include <algorithm>
#include <charconv>

namespace lockstep::scenario {
namespace {

std::vector<std::string> numbered(const char* one, const char* many, std::uint32_t count) {
    if (count == 1) return {one};
    std::vector<std::string> names;
    for (std::uint32_t i = 1; i <= count; ++i) names.push_back(fmt::format("{}-{}", many, i));
    return names;
}

std::string client_name(const char* name, std::uint32_t place) {
    if (place >= limits::clients) return fmt::format("{}-{}", name, place + 1);
    return fmt::format("{}-{}", name, static_cast<char>('a' + place));
}

std::vector<std::string> lettered(const char* name, std::uint32_t count) {
    std::vector<std::string> names;
    for (std::uint32_t i = 0; i < count; ++i) names.push_back(client_name(name, i));
    return names;
}

}  // namespace

std::optional<std::uint32_t> point_number(std::string_view name) {
    if (name == sim::after_check) name = "before-write";
    const auto found = std::ranges::find(point_names, name);
    if (found == point_names.end()) return std::nullopt;
    return static_cast<std::uint32_t>(found - point_names.begin());
}

std::vector<std::string> message_names() {
    std::vector<std::string> names(raft_messages.begin(), raft_messages.end());
    names.append_range(client_requests);
    names.append_range(client_replies);
    return names;
}

std::vector<std::string> server_names(const Scenario& scenario) {
    std::vector<std::string> names;
    const std::uint32_t count = scenario.cluster.servers + spares_of(scenario);
    for (std::uint32_t i = 1; i <= count; ++i) names.push_back(fmt::format("n{}", i));
    return names;
}

std::vector<std::string> client_names(const Scenario& scenario) {
    return lettered("worker", scenario.cluster.clients);
}

bool is_client(const Scenario& scenario, std::string_view name) {
    if (name.empty()) return false;
    const std::string_view last = name.substr(name.find('-') + 1);
    auto number = static_cast<std::uint32_t>(name.back() - 'a' + 1);
    std::from_chars(last.data(), last.data() + last.size(), number);
    return number - 1 < scenario.cluster.clients && name == client_name("worker", number - 1);
}

std::vector<std::string> rude_names(const Scenario& scenario) {
    return lettered("rude", scenario.cluster.rude_clients);
}

std::vector<std::string> resource_names(const Scenario& scenario) {
    constexpr std::array<const char*, 4> names{"store", "endpoint", "row", "mailer"};
    const char* name = names.at(static_cast<std::size_t>(scenario.resource.kind));
    return numbered(name, name, std::min(scenario.cluster.locks, limits::resources));
}

std::vector<std::vector<std::string>> zone_members(const Scenario& scenario) {
    std::vector<std::vector<std::string>> zones(scenario.cluster.zones);
    const auto servers = server_names(scenario);
    for (std::size_t i = 0; i < servers.size() && !zones.empty(); ++i)
        zones[i % zones.size()].push_back(servers[i]);
    return zones;
}

std::vector<std::string> lock_names(const Scenario& scenario) {
    return numbered("job", "job", scenario.cluster.locks);
}

Duration shortest_quiet(const Scenario& scenario) {
    const Duration ttl = scenario.lease.ttl.max;
    const Duration live1 = scenario.raft.election_max.max * 10;
    const Duration renewal = scenario.lease.renew_every.value_or(ttl / 3);
    const bool forever = scenario.workload.wait_max == Duration::max();
    const Duration wait =
        forever ? Duration{} : stretch(scenario.workload.wait_max, scenario.lease.drift_bound);
    const Duration delay = scenario.lease.lock_delay.value_or(Duration{});
    const Duration sum = live1 + stretch(ttl, scenario.lease.drift_bound) + renewal + wait + delay +
                         scenario.run.slack;
    // Round up to a whole millisecond, which is easier to read.
    return milliseconds((sum.ns + 999'999) / 1'000'000);
}

}  // namespace lockstep::scenario
