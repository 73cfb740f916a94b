#include "extras/real/live/explore/disturbances.hpp"

#include "extras/real/engine/servers/versions.hpp"

#include <algorithm>
#include <cstdlib>
#include <set>
#include <string_view>

namespace lockstep::real::live {
namespace {

bool are_concurrent(const PlayedFault& one, const PlayedFault& other) {
    return one.from <= other.to && other.from <= one.to;
}

/// TCP doubles its pauses, so a connection may stay silent after a cut for as long again. A cut
/// that begins in that silence lets the pauses grow further.
Time end_of_back_off(const std::vector<PlayedFault>& all, const PlayedFault& cut) {
    const auto silent_until = [](Time from, Time to) { return to + (to - from) + seconds(1).ns; };
    Time from = cut.from;
    Time until = 0;
    for (const PlayedFault& one : all) {
        if (one.fault.kind != sim::FaultKind::Cut || one.from > cut.from ||
            (one.target != cut.target && !one.target.is_server && !cut.target.is_server))
            continue;
        if (one.from >= until) from = one.from;
        until = std::max(until, silent_until(from, std::min(one.to, cut.to)));
    }
    return until;
}

/// When the last delayed packet has arrived, or the killed server was ready again.
Time end_of_effect(const std::vector<PlayedFault>& all, const PlayedFault& played,
                   const Setup& setup) {
    if (played.fault.kind == sim::FaultKind::CrashKill && played.target.is_server) {
        // After a failover, a server may have another role than its probe expects.
        const bool may_stay_unready = setup.teamwork() == Teamwork::Failover && played.to != never;
        return may_stay_unready ? std::min(played.ready, played.to + setup.server->slowness.ns)
                                : played.ready;
    }
    if (played.fault.kind == sim::FaultKind::Cut && played.to != never)
        return end_of_back_off(all, played);
    if (played.fault.kind != sim::FaultKind::Delay || played.to == never) return played.to;
    Time end = played.to;
    for (const PlayedFault& other : all)
        if (other.fault.kind == sim::FaultKind::Delay && are_concurrent(played, other))
            end += other.fault.amount.ns;
    return end;
}

bool drifts_too_much(const std::vector<PlayedFault>& all, const PlayedFault& played) {
    std::int64_t sum = 0;
    for (const PlayedFault& other : all)
        if (other.fault.kind == sim::FaultKind::ClockDrift && are_concurrent(played, other))
            sum += std::abs(other.fault.ppm);
    return sum > drift_bound.value;
}

/// The links of a fault of the network that carry anything.
struct HitLinks {
    HitLinks(const PlayedFault& played, const Setup& setup) {
        for (const Party& peer : played.peers) {
            if (peer.is_server && played.target.is_server)
                is_among_servers = setup.teamwork() != Teamwork::Independent;
            if (peer.is_server == played.target.is_server) continue;
            clients.insert((peer.is_server ? played.target : peer).number);
            servers.insert((peer.is_server ? peer : played.target).number);
        }
    }

    std::set<std::size_t> clients;  ///< each has lost its links to all of `servers`
    std::set<std::size_t> servers;
    bool is_among_servers = false;
};

class Disturbances {
public:
    Disturbances(const std::vector<PlayedFault>& all, const Setup& setup, bool has_old_leader_limit)
        : all_(all), setup_(setup), has_old_leader_limit_(has_old_leader_limit) {
        for (const PlayedFault& played : all) {
            if (sim::fields_of(played.fault.kind).peers)
                add_of_network(played);
            else if (played.target.is_server)
                add_of_server(played);
            else
                add_of_client(played);
        }
        std::ranges::stable_sort(faults, {}, &Fault::from);
    }

    std::vector<Fault> faults;

private:
    Fault& add(Fault::Kind kind, const PlayedFault& played, std::size_t client = 0) {
        return faults.emplace_back(
            Fault{kind, client, played.from, end_of_effect(all_, played, setup_)});
    }

    void add_cut(const PlayedFault& played, std::size_t client, bool is_partial) {
        const auto of_replies = played.target.is_server ? sim::Direction::Out : sim::Direction::In;
        Fault& fault = add(Fault::Kind::Cut, played, client);
        fault.is_partial = is_partial;
        fault.stops_requests = !is_partial && played.fault.direction != of_replies;
        fault.to = played.to;
        if (played.to == never) return;
        Fault& back_off = add(Fault::Kind::Delay, played, client);
        back_off.from = played.to;
        back_off.is_partial = back_off.is_back_off = true;
    }

    void add_of_network(const PlayedFault& played) {
        const sim::FaultKind kind = played.fault.kind;
        const HitLinks links(played, setup_);
        for (const std::size_t client : links.clients) {
            if (kind == sim::FaultKind::Reset)
                add(Fault::Kind::Reset, played, client);
            else if (kind == sim::FaultKind::Delay)
                add(Fault::Kind::Delay, played, client).is_partial = true;
            else
                add_cut(played, client, links.servers.size() < setup_.servers());
        }
        if (!links.is_among_servers) return;
        Fault& fault = add(Fault::Kind::ServerLink, played);
        fault.is_partial = true;
        fault.may_unseat = has_old_leader_limit_ && kind != sim::FaultKind::Reset;
    }

    void add_of_client(const PlayedFault& played) {
        const std::size_t client = played.target.number;
        const sim::FaultKind kind = played.fault.kind;
        if (played.is_shut_down)
            add(Fault::Kind::ShutDown, played, client).exited = played.to;
        else if (kind == sim::FaultKind::CrashKill)
            add(Fault::Kind::Kill, played, client);
        if (kind == sim::FaultKind::ClockStep) add(Fault::Kind::ClockStep, played, client);
        if (kind == sim::FaultKind::ClockDrift && drifts_too_much(all_, played))
            add(Fault::Kind::Drift, played, client);
        if (kind != sim::FaultKind::Pause) return;
        // The client knows overlapping pauses as one.
        const auto open = std::ranges::find_if(faults, [&](const Fault& fault) {
            return fault.kind == Fault::Kind::Pause && fault.client == client &&
                   fault.to >= played.from;
        });
        if (open == faults.end())
            add(Fault::Kind::Pause, played, client);
        else
            open->to = std::max(open->to, played.to);
    }

    void add_of_server(const PlayedFault& played) {
        const sim::FaultKind kind = played.fault.kind;
        const bool fails_over = setup_.teamwork() == Teamwork::Failover;
        const bool has_locks = !fails_over || played.target.number < first_sentinel;
        if (kind == sim::FaultKind::ClockDrift) {
            if (has_locks && drifts_too_much(all_, played)) add(Fault::Kind::ServerClock, played);
            return;
        }
        if (kind == sim::FaultKind::ClockStep) {
            // The clock jumps at the start of this fault, and back at its end. Only the jump
            // forward can end a lease early.
            const Time ahead = played.fault.amount > Duration{} ? played.from : played.to;
            if (has_locks && expires_by_wall_clock(setup_) && ahead != never)
                faults.push_back({Fault::Kind::ServerClock, 0, ahead, ahead});
            return;
        }
        const bool is_paused = kind == sim::FaultKind::Pause;
        Fault& fault = add(is_paused ? Fault::Kind::ServerPause : Fault::Kind::ServerKill, played);
        fault.is_partial = setup_.servers() > 1;
        fault.is_durable = !has_locks || setup_.is_durable();
        fault.may_unseat =
            has_old_leader_limit_ && (fails_over ? has_locks : is_paused && played.may_have_led);
        if (is_paused || !has_locks || setup_.keeps_locks_when_killed() || played.to == never)
            return;
        // A server that is down grants nothing. What it has forgotten matters only when it is back.
        Fault restart = fault;
        restart.kind = Fault::Kind::Restart;
        restart.from = fault.to = played.to;
        restart.downtime = {played.to - played.from};
        faults.push_back(restart);
    }

    const std::vector<PlayedFault>& all_;
    const Setup& setup_;
    const bool has_old_leader_limit_;
};

/// True for the servers that keep leases on their disks, and time them by a monotonic clock.
bool is_built_for_leases(const Setup& setup) {
    return setup.server != nullptr && setup.expiry == Expiry::Lease &&
           std::string_view(setup.server->product) != "Redis";
}

}  // namespace

bool expires_by_wall_clock(const Setup& setup) {
    return setup.expiry != Expiry::Connection && !is_built_for_leases(setup);
}

std::vector<Fault> disturbances(const std::vector<PlayedFault>& played, const Setup& setup,
                                bool has_old_leader_limit) {
    return Disturbances(played, setup, has_old_leader_limit).faults;
}

Duration back_off_left(const std::vector<PlayedFault>& played, Time now) {
    Time end = now;
    for (const PlayedFault& one : played)
        if (one.fault.kind == sim::FaultKind::Cut && one.to != never)
            end = std::max(end, end_of_back_off(played, one));
    return {end - now};
}

Time able_since(const std::vector<PlayedFault>& played, const Setup& setup, std::size_t client,
                Time now) {
    Time since = 0;
    std::set<std::size_t> lost;
    for (const PlayedFault& one : played) {
        const sim::FaultKind kind = one.fault.kind;
        if (kind == sim::FaultKind::ClockDrift || kind == sim::FaultKind::ClockStep) continue;
        const Time end = end_of_effect(played, one, setup);
        since = std::max(since, end <= now ? end : one.from);
        if (end <= now) continue;
        if (sim::fields_of(kind).peers) {
            // Another client may take the lock again and again, and never hear of it.
            const HitLinks links(one, setup);
            if (kind == sim::FaultKind::Delay || links.is_among_servers ||
                links.clients.size() > links.clients.count(client))
                return never;
            lost.insert(links.servers.begin(), links.servers.end());
        } else if (one.target.is_server) {
            lost.insert(one.target.number);
        } else if (one.target.number == client || setup.expiry != Expiry::Lease) {
            return never;
        }
    }
    // Sentinels cannot promote a replica that was out of date when the primary went.
    const bool has_enough = lost.empty() || (setup.teamwork() != Teamwork::Failover &&
                                             lost.size() * 2 < setup.servers());
    return has_enough ? since : never;
}

Duration patience_after(const std::vector<PlayedFault>& played, const Setup& setup,
                        const std::string& version) {
    const bool jumps_delay =
        expires_by_wall_clock(setup) || EtcdVersion(version).expiry_waits_for_wall_clock;
    Duration patience = setup.patience;
    bool has_hit_server = false;
    for (const PlayedFault& one : played) {
        if (!one.target.is_server) continue;
        has_hit_server = true;
        if (one.fault.kind == sim::FaultKind::ClockStep && jumps_delay)
            patience += {std::abs(one.fault.amount.ns)};
    }
    // A sentinel that was paused, or whose clock has jumped, does nothing for 30 s.
    return patience + seconds(has_hit_server && setup.teamwork() == Teamwork::Failover ? 30 : 0);
}

}  // namespace lockstep::real::live
