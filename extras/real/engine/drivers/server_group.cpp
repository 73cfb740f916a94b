#include "extras/real/engine/drivers/server_group.hpp"

#include "core/base/assert.hpp"
#include "extras/real/engine/drivers/shell.hpp"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace lockstep::real {

std::string server_name(const Setup& setup, std::size_t server) {
    const Setup* own = &setup;
    for (const Setup& part : setup.parts) {
        own = &part;
        if (server < part.servers()) break;
        server -= part.servers();
    }
    if (!own->name.empty())
        return own->servers() == 1 ? own->name : own->name + "-" + std::to_string(server + 1);
    return own->servers() == 1 ? "server" : node_name(*own->server, server);
}

ServerGroup::ServerGroup(const Setup& setup, Transcript& transcript,
                         std::function<std::uint16_t()> next_port)
    : setup_(setup),
      transcript_(transcript),
      next_port_(std::move(next_port)),
      place_{setup.server_program, {}, 0, !setup.name.empty()} {}

void ServerGroup::add(const Node& node, Host& host) {
    std::filesystem::create_directories(node.folder);
    servers_.emplace_back(setup_, server_name(setup_, servers_.size()), node.host, host,
                          transcript_);
    place_.nodes.push_back(node);
    ports_.push_back(node.ports.front());
    hosts_.push_back(&host);
}

void ServerGroup::start_all() {
    LOCKSTEP_ASSERT(servers_.size() == setup_.servers(), "{} of {} servers have a host",
                    servers_.size(), setup_.servers());
    for (std::size_t i = 0; i < servers_.size(); ++i) signal(i, Signal::Kill);
    started_ = 0;
    start_due();
}

void ServerGroup::restart(std::size_t server) {
    signal(server, Signal::Kill);
    start(server);
    servers_[server].lift_time_limit();
}

void ServerGroup::signal(std::size_t server, Signal signal) {
    servers_.at(server).signal(signal);
    // The port of a user's server is not reserved, so another test may take it meanwhile.
    if (signal == Signal::Kill) ports_[server] = place_.nodes[server].ports.front();
}

void ServerGroup::pump() {
    start_due();
    for (Server& server : servers_) server.pump();
    is_formed_ = is_formed_ || are_ready();
}

bool ServerGroup::are_ready() const {
    return std::ranges::all_of(servers_, &Server::is_ready);
}

std::optional<std::size_t> ServerGroup::leader() {
    LOCKSTEP_ASSERT(setup_.server != nullptr, "a user's server has no leader");
    for (std::size_t i = 0; i < servers_.size(); ++i)
        if (servers_[i].is_running())
            leader_probes_.try_emplace(i, *hosts_[i], ports_[i], setup_.server->leads);
    return answered_probe();
}

std::optional<std::size_t> ServerGroup::announced_primary() {
    for (std::size_t i = 0; i < first_sentinel; ++i)
        leader_probes_.try_emplace(i, *hosts_.at(first_sentinel), ports_[first_sentinel],
                                   Probe{"INFO\r\n", "address=" + place_.nodes[i].address() + ","});
    return answered_probe();
}

bool ServerGroup::has_answered(std::size_t server, const Probe& probe) {
    leader_probes_.try_emplace(server, *hosts_.at(server), ports_[server], probe);
    return answered_probe().has_value();
}

std::optional<std::size_t> ServerGroup::answered_probe() {
    for (auto& [server, prober] : leader_probes_) {
        if (!prober.is_answered()) continue;
        const std::size_t found = server;
        leader_probes_.clear();
        return found;
    }
    return std::nullopt;
}

bool ServerGroup::is_due(std::size_t server) const {
    if (server == 0) return true;
    // Sentinels would replace a primary that starts late.
    if (setup_.teamwork() == Teamwork::Failover)
        return servers_[std::min(server, first_sentinel) - 1].is_ready();
    return is_formed_ || !setup_.server->grows_by_joining || servers_[server - 1].is_ready();
}

void ServerGroup::start_due() {
    for (; started_ < servers_.size() && is_due(started_); ++started_) start(started_);
}

void ServerGroup::start(std::size_t server) {
    LOCKSTEP_ASSERT(!servers_.at(server).is_started(), "server {} runs already", server);
    place_.self = server;
    if (setup_.server != nullptr) return servers_[server].start(setup_.server->steps(place_));
    if (next_port_) ports_[server] = next_port_();
    const auto filled = [&](const std::string& command) {
        return filled_in(command, {{"host", place_.node().host},
                                   {"port", std::to_string(ports_[server])},
                                   {"dir", place_.node().seen()}});
    };
    servers_[server].start({{in_shell(filled(setup_.server_command)), ports_[server]}},
                           filled(setup_.server_ready));
}

}  // namespace lockstep::real
