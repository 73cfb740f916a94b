#include "extras/real/verify/run/server_faults.hpp"

#include "core/base/format.hpp"

#include <algorithm>

namespace lockstep::real::verify {
namespace {

/// Earlier writes, such as those of the setup, have reached the peers by then.
constexpr Duration before_cut = milliseconds(10);
constexpr Duration longest_election = seconds(120);
constexpr Duration longest_restart = seconds(600);

}  // namespace

void ServerFaults::tell(Happening::Kind kind, std::size_t server, const std::string& text) {
    site_.tell({kind, {}, server_name(site_.subject.setup, server), text});
}

void ServerFaults::begin(const Traffic::Hit& hit) {
    const FaultKind kind = hit.fault.kind;
    const std::optional<std::size_t> server = site_.server_at(hit.peer);
    const bool overlaps = std::ranges::any_of(active_, [&](const Active& other) {
        return is_failover(kind) || is_failover(other.hit.fault.kind);
    });
    if (!server || overlaps || !site_.application.servers.at(*server).meets(kind)) {
        site_.observed.struck_at.at(hit.index).reset();
        if (holds_send(hit.fault) || kind == FaultKind::Vanish)
            site_.engine.world().release_connection(hit.connection);
        return;
    }
    has_struck_ = true;
    if (kind == FaultKind::Vanish) return vanish(hit, *server);
    Active& one = active_.emplace_back(Active{.hit = hit, .server = *server, .since = site_.now()});
    for (const auto& parts = site_.subject.setup.parts;
         one.first + parts.at(one.part).servers() <= one.server;)
        one.first += parts[one.part++].servers();
    if (is_failover(kind)) return;
    tell(Happening::Kind::FaultBegins, one.server,
         std::string("is killed just after that reply") +
             (kind == FaultKind::Forget ? ", and loses all its data" : ""));
    site_.engine.signal_server(one.server, Signal::Kill);
    one.step = Step::Down;
    if (kind != FaultKind::Forget) return;
    for (const char* name : {"appendonlydir", "appendonly.aof", "dump.rdb"})
        site_.put_away(site_.engine.server_nodes().at(one.server).folder / name);
}

/// Drops the server's connections without telling the clients. This simulates another machine
/// taking over the server's address and data.
void ServerFaults::vanish(const Traffic::Hit& hit, std::size_t server) {
    tell(Happening::Kind::FaultBegins, server,
         fmt::format("vanishes without a reset while {} waits for it, and comes back without its "
                     "connections",
                     site_.name_of(hit.fault.program)));
    for (const sandbox::NodeId node : site_.nodes) site_.engine.world().vanish(hit.peer, node);
}

/// What was sent during the cut never arrives.
void ServerFaults::set_cut(const Active& one, bool is_cut) {
    sandbox::World& world = site_.engine.world();
    const sandbox::NodeId leader = site_.engine.server_node(one.server);
    for (std::size_t i = 0; i < site_.subject.setup.parts[one.part].servers(); ++i) {
        const sandbox::NodeId peer = site_.engine.server_node(one.first + i);
        if (peer == leader) continue;
        if (!is_cut) world.reset(leader, peer);
        world.set_link(leader, peer, {.is_cut = is_cut});
        world.set_link(peer, leader, {.is_cut = is_cut});
    }
}

ServerFaults::Step ServerFaults::cut_off_leader(Active& one) {
    const Duration waited = site_.now() - one.since;
    if (waited < before_cut) return Step::Asking;
    const std::optional<std::size_t> leader = site_.engine.servers_of(one.part).leader();
    if (!leader && waited < longest_hiccup) return Step::Asking;
    site_.engine.servers_of(one.part).stop_asking();
    if (leader) one.server = one.first + *leader;
    if (leader && one.hit.fault.kind == FaultKind::PlannedFailover) return Step::HandingOver;
    site_.engine.world().release_connection(one.hit.connection);
    if (!leader) return Step::Over;
    tell(Happening::Kind::FaultBegins, one.server,
         "leads, and is cut off from its peers just before " + one.hit.request);
    set_cut(one, true);
    return Step::CutOff;
}

/// Starts a planned failover with the FAILOVER command of Redis 6.2. The primary blocks writes
/// until its replica has caught up, and then they swap roles.
ServerFaults::Step ServerFaults::hand_over(const Active& one) {
    ServerGroup& group = site_.engine.servers_of(one.part);
    const bool has_begun =
        group.has_answered(one.server - one.first, {"FAILOVER TIMEOUT 1000\r\n", "+OK"});
    if (!has_begun && site_.now() - one.since < longest_hiccup) return one.step;
    group.stop_asking();
    site_.engine.world().release_connection(one.hit.connection);
    if (!has_begun) return Step::Over;
    tell(Happening::Kind::FaultBegins, one.server,
         "hands the lead over just before " + one.hit.request + ", and stays as a replica");
    return Step::Electing;
}

/// Publishes a Sentinel "hello" message that names the new Redis primary. The sentinels accept the
/// new primary because the message has a higher configuration epoch than theirs.
ServerFaults::Step ServerFaults::tell_sentinels(Active& one) {
    constexpr std::uint64_t epochs_per_failover = 1'000;
    ServerGroup& group = site_.engine.servers_of(one.part);
    const std::size_t sentinels = group.nodes().size() - first_sentinel;
    const std::size_t sender = first_sentinel + (one.sentinels_told + 1) % sentinels;
    const Node& peer = group.nodes().at(sender);
    const Node& primary = group.nodes().at(group.primary());
    const std::string hello =
        fmt::format("PUBLISH __sentinel__:hello {0},{1},{2:040x},{3},{4},{5},{6},{3}\r\n",
                    peer.host, peer.ports[0], sender, (failovers_ + 1) * epochs_per_failover,
                    primary_name, primary.host, primary.ports[0]);
    if (group.has_answered(first_sentinel + one.sentinels_told, {hello, "\r\n"}))
        ++one.sentinels_told;
    if (one.sentinels_told < sentinels && site_.now() - one.since < longest_election)
        return one.step;
    group.stop_asking();
    return Step::Announcing;
}

/// Disconnects the clients of the old primary at the end of a planned failover, so that they
/// reconnect and find the new primary. Until then, their writes get READONLY. SENTINEL FAILOVER
/// differs: the old primary accepts writes, and loses them, until it is demoted and disconnected.
ServerFaults::Step ServerFaults::close_connections(const Active& one) {
    const Duration waited = site_.now() - one.since;
    if (waited < one.hit.fault.lasts) return one.step;
    ServerGroup& group = site_.engine.servers_of(one.part);
    const Probe kill{"CLIENT KILL TYPE normal\r\nCLIENT KILL TYPE pubsub\r\n", ":"};
    if (!group.has_answered(one.server - one.first, kill) &&
        waited < one.hit.fault.lasts + longest_election)
        return one.step;
    group.stop_asking();
    tell(Happening::Kind::FaultEnds, one.server, "closes the connections of its clients");
    return Step::Over;
}

/// Clients learn of a new primary from the sentinels, which know of it a little later.
ServerFaults::Step ServerFaults::await_leader(const Active& one) {
    ServerGroup& group = site_.engine.servers_of(one.part);
    const bool is_planned = one.hit.fault.kind == FaultKind::PlannedFailover;
    const std::optional<std::size_t> leader =
        one.step == Step::Electing ? group.leader() : group.announced_primary();
    if (!leader || one.first + *leader == one.server) {
        if (site_.now() - one.since < longest_election) return one.step;
        group.stop_asking();
        return is_planned ? Step::Demoted : Step::Down;
    }
    if (one.step == Step::Electing &&
        site_.subject.setup.parts[one.part].teamwork() == Teamwork::Failover) {
        group.set_primary(*leader);
        return is_planned ? Step::Publishing : Step::Announcing;
    }
    ++failovers_;
    tell(Happening::Kind::FaultEnds, one.first + *leader, "is the new leader");
    return is_planned ? Step::Demoted : Step::Down;
}

ServerFaults::Step ServerFaults::next_step(Active& one) {
    const Duration waited = site_.now() - one.since;
    const bool is_replaced = one.hit.fault.kind == FaultKind::Failover;
    switch (one.step) {
        case Step::Asking:
            return cut_off_leader(one);
        case Step::CutOff:
            if (waited < one.hit.fault.lasts) return one.step;
            tell(Happening::Kind::FaultBegins, one.server, "is killed");
            site_.engine.signal_server(one.server, Signal::Kill);
            set_cut(one, false);
            return Step::Electing;
        case Step::HandingOver:
            return hand_over(one);
        case Step::Publishing:
            return tell_sentinels(one);
        case Step::Demoted:
            return close_connections(one);
        case Step::Electing:
        case Step::Announcing:
            return await_leader(one);
        case Step::Down:
            if (!is_replaced && waited < one.hit.fault.lasts) return one.step;
            tell(is_replaced ? Happening::Kind::Life : Happening::Kind::FaultEnds, one.server,
                 "starts again");
            site_.engine.restart_server(one.server);
            return Step::Starting;
        default:
            return site_.engine.is_server_ready(one.server) || waited > longest_restart ? Step::Over
                                                                                        : one.step;
    }
}

bool ServerFaults::act() {
    bool has_moved = false;
    for (Active& one : active_) {
        const Step next = next_step(one);
        if (next == one.step) continue;
        one.step = next;
        one.since = site_.now();
        has_moved = true;
    }
    std::erase_if(active_, [](const Active& one) { return one.step == Step::Over; });
    return has_moved;
}

std::optional<Duration> ServerFaults::next_time() const {
    return active_.empty() ? std::nullopt : std::optional(site_.now() + before_cut);
}

bool ServerFaults::do_servers_work() const {
    return std::ranges::all_of(active_, [](const Active& one) {
        return is_failover(one.hit.fault.kind) && one.step >= Step::Demoted;
    });
}

}  // namespace lockstep::real::verify
