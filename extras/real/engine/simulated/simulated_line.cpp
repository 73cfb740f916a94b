#include "extras/real/engine/simulated/simulated_line.hpp"

#include <algorithm>
#include <optional>

namespace lockstep::real {

SimulatedLine::SimulatedLine(sandbox::World& world, sandbox::NodeId client, std::size_t servers)
    : CountingLine(servers),
      world_(world),
      client_(client),
      servers_(servers),
      first_cut_(servers) {
    world_.set_tap(client_, this);
}

void SimulatedLine::set_cut_links(const sandbox::Link& link) {
    for (sandbox::NodeId server = first_cut_; server < servers_; ++server) {
        world_.set_link(client_, server, link);
        world_.set_link(server, client_, link);
    }
}

void SimulatedLine::cut(std::size_t first_server) {
    first_cut_ = std::min(first_cut_, first_server);
    set_cut_links({.is_cut = true});
}

void SimulatedLine::acknowledge() {
    set_cut_links({.is_stalled = true});
}

void SimulatedLine::abandon() {
    for (sandbox::NodeId server = 0; server < servers_; ++server) world_.abandon(server, client_);
}

bool SimulatedLine::reset() {
    bool any = false;
    for (sandbox::NodeId server = 0; server < servers_; ++server)
        any = world_.reset(client_, server) || any;
    return any;
}

void SimulatedLine::heal() {
    set_cut_links({});
    first_cut_ = servers_;
    remove_trap();
    world_.release(client_);
}

bool SimulatedLine::stops_after(const FileCall& /*call*/) {
    return servers_ == 0 && count_call(world_.now());
}

sandbox::Tap::Fate SimulatedLine::see(const Bytes& bytes) {
    if (bytes.peer >= servers_) return Fate::Pass;
    const std::optional<Trap> trap = count(
        {bytes.connection, bytes.peer, bytes.is_from_opener ? Direction::Request : Direction::Reply,
         bytes.size, world_.now()});
    if (!trap) return Fate::Pass;
    return trap->loses ? Fate::Reset : Fate::Wait;
}

}  // namespace lockstep::real
