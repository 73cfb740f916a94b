#include "scenarios/services/raft/raft_host.hpp"

#include <algorithm>

namespace lockstep::services {

void RaftHost::start(sim::Process& process) {
    for (const auto& server : servers_)
        if (server &&
            std::ranges::none_of(servers_, [](const auto& any) { return any && any->failed(); }))
            server->start(process);
}

void RaftHost::on_message(sim::Process& process, sim::Envelope& message) {
    sim::Payload& payload = message.payload;
    std::uint32_t group = 0;
    if (payload.holds<Framed>())
        group = payload.get<Framed>().group;
    else if (payload.holds<InGroup<wire::Request>>())
        group = payload.get<InGroup<wire::Request>>().group;
    else if (payload.holds<InGroup<ChangeRequest>>())
        group = payload.get<InGroup<ChangeRequest>>().group;
    if (servers_.at(group)) servers_[group]->on_message(process, message);
}

void RaftHost::on_timer(sim::Process& process, sim::TimerId timer) {
    servers_.at(timer)->on_timer(process, timer);
}

void RaftHost::on_reset(sim::Process& process, sim::ProcessId peer) {
    for (const auto& server : servers_)
        if (server) server->on_reset(process, peer);
}

}  // namespace lockstep::services
