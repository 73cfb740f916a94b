#include "scenarios/services/lockstepd/hosts.hpp"

#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "scenarios/services/lockstepd/admin_desk.hpp"
#include "scenarios/services/lockstepd/scene.hpp"
#include "sim/world.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::services::lockstepd {

Hosts::Hosts(Scene& scene)
    : scene_(scene),
      used_(uses_connections(scene.settings)),
      moves_(used_ && moves.in(scene.settings)) {
    for (std::uint32_t id = 1; id <= scene.settings.servers.size(); ++id)
        hosts_.push_back({first_address(NodeId(id))});
}

std::string Hosts::padded(std::string address) const {
    const std::uint64_t length = used_ ? address_length.in(scene_.settings) : 0;
    if (address.size() < length) address.insert(address.rfind(':'), length - address.size(), '-');
    return address;
}

std::string Hosts::first_address(NodeId server) const {
    const std::string address = address_of(scene_.settings, server);
    return server.value <= scene_.settings.first_servers() ? padded(address) : address;
}

sim::SimTime Hosts::moving_time(NodeId server) const {
    const scenario::Resolved& settings = scene_.settings;
    const Duration at = settings.faults_for - sim::World::restart_delay - settings.heartbeat;
    Prng luck(hash_words(settings.seed, hash_name("moving time"), server.value));
    return moves_ && at.ns > 0 && luck.below(2) == 0 ? sim::SimTime() + at : sim::SimTime::never();
}

/// A spare keeps its address, because the operator adds it under that one.
std::vector<std::string> Hosts::free_addresses(NodeId mover) const {
    std::vector<std::string> found = vacated_;
    for (NodeId other(1); other.value <= hosts_.size(); other = other.next())
        if (other != mover && scene_.weather.down(other) && !host(other).address.empty() &&
            (scene_.serves_all(other) || scene_.standing_of(other).removed))
            found.push_back(host(other).address);
    return found;
}

std::string Hosts::choose_address(sim::Process& server) {
    Host& own = host(server.id());
    own.logged.clear();
    const sim::SimTime now = server.true_now();
    const bool may_move = moves_ && server.life() > 1 && scene_.serves_all(server.id());
    const bool wants = may_move && (now > moving_time(server.id()) || server.prng().below(2) == 0);
    if (!wants && !own.address.empty()) return own.address;

    const std::vector<std::string> reusable = free_addresses(server.id());
    const std::string address = reusable.empty() || server.prng().below(2) == 0
                                    ? padded(fmt::format("{}:{}", server.name(), ++last_port_))
                                    : reusable[server.prng().below(reusable.size())];
    std::erase(vacated_, address);
    for (Host& other : hosts_)
        if (other.address == address) other.address.clear();
    if (!own.address.empty()) vacated_.push_back(own.address);
    own.address = address;
    own.moved = now;
    scene_.recorder.note(server.id(), "moves to {}", address);
    return address;
}

void Hosts::set_logged(NodeId server, node::Addresses addresses) {
    host(server).logged = std::move(addresses);
}

std::vector<NodeId> Hosts::running() const {
    std::vector<NodeId> servers;
    for (NodeId server(1); server.value <= hosts_.size(); server = server.next())
        if (!scene_.weather.down(server) && !host(server).logged.empty()) servers.push_back(server);
    return servers;
}

bool Hosts::acquainted(NodeId one, NodeId other) const {
    return host(one).logged.contains({other, host(other).address}) ||
           host(other).logged.contains({one, host(one).address});
}

/// Servers that know each other's addresses must bring the two together. But faults may hit those
/// servers, so until the run heals, they get only a few election timeouts.
bool Hosts::needs_repair(NodeId from, NodeId to, sim::SimTime now) const {
    if (scene_.weather.down(to) || acquainted(from, to)) return false;
    scene_.hit("both-ends-moved");
    const scenario::Resolved& settings = scene_.settings;
    if (now.ns < settings.faults_for.ns &&
        now > std::max(host(from).moved, host(to).moved) + settings.election_max * 3)
        return true;
    const std::vector<NodeId> servers = running();
    std::vector<NodeId> reached{from};
    for (std::size_t next = 0; next < reached.size(); ++next)
        for (const NodeId server : servers)
            if (!std::ranges::contains(reached, server) && acquainted(reached[next], server))
                reached.push_back(server);
    return !std::ranges::contains(reached, to);
}

Hosts::Route Hosts::route(const sim::Process& from, NodeId member,
                          const std::string& address) const {
    const bool exists = member.value <= hosts_.size();
    if (exists && host(member).address != address &&
        needs_repair(from.id(), member, from.true_now()))
        return {member};
    const auto place = std::ranges::find(hosts_, address, &Host::address);
    const NodeId owner(
        place == hosts_.end() ? 0 : static_cast<std::uint32_t>(place - hosts_.begin()) + 1);
    if (owner && !scene_.weather.down(owner)) return {owner};
    // Where nobody listens, an old DNS record or a proxy may lead to any server.
    Prng luck(hash_words(scene_.settings.seed, hash_name(address.c_str())));
    const NodeId stray(1 + static_cast<std::uint32_t>(luck.below(hosts_.size())));
    if (moves_ && luck.below(4) != 0 && !scene_.weather.down(stray)) return {stray};
    return {owner, luck.below(2) == 0};
}

}  // namespace lockstep::services::lockstepd
