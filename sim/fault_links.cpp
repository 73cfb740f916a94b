// Effects of faults on links, and the events that report them.
#include "core/base/prng.hpp"
#include "sim/fault_injector.hpp"
#include "sim/purpose.hpp"
#include "sim/world.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::sim {
namespace {

void mix(std::vector<ProcessId>& order, Prng& luck) {
    for (std::size_t i = order.size(); i > 1; --i) std::swap(order[i - 1], order[luck.below(i)]);
}

/// A black hole swallows only new messages. So those that the cut has held back arrive now, even if
/// the link still counts as cut. The events then report that it was slow in between.
void heal_link(World& world, ProcessId from, ProcessId to) {
    Network& network = world.network();
    const SimTime before = network.latest_arrival(from, to);
    network.heal(from, to);
    if (network.health(from, to) != Network::Health::Cut) return;
    if (network.latest_arrival(from, to) <= before) return;
    world.emit(from, LinkTroubled{to, true, false});
    world.emit(from, LinkTroubled{to, true, true});
}

}  // namespace

/// Starts or ends the fault on the links between the target and its peers, in the fault's
/// direction.
void FaultInjector::links(std::size_t fault, bool on) {
    const Fault& what = plan_[fault];
    const State& state = states_[fault];
    const ProcessId target = *state.target;
    // Without a list of peers, the fault loses one message in total, not one for each peer.
    if (what.kind == FaultKind::DropMessage && what.peers.empty()) {
        if (what.direction != Direction::In) link(fault, target, ProcessId(), on);
        if (what.direction != Direction::Out) link(fault, ProcessId(), target, on);
        return;
    }
    if (!on && !what.message.empty()) world_.network().forget_trouble(fault);
    for (const ProcessId peer : state.peers)
        if (what.kind == FaultKind::DropMessage || reaches(target, peer))
            links_with(fault, peer, on);
    std::vector<std::size_t>& lasting = loads_.at(target.value - 1).on_links;
    std::erase(lasting, fault);
    if (on && fields_of(what.kind).lasts) lasting.push_back(fault);
}

void FaultInjector::links_with(std::size_t fault, ProcessId peer, bool on) {
    const ProcessId target = *states_[fault].target;
    if (plan_[fault].direction != Direction::In) link(fault, target, peer, on);
    if (plan_[fault].direction != Direction::Out) link(fault, peer, target, on);
}

void FaultInjector::spare_unused_links() {
    spares_unused_links_ = true;
    for (const ProcessId server : members("servers"))
        for (ProcessId p(1); p.value <= loads_.size(); p = p.next())
            world_.network().connect(server, p);
    world_.network().on_new_links([this](ProcessId a, ProcessId b) {
        if (a == b || std::max(a, b).value > loads_.size()) return;
        catch_up(a, b);
        catch_up(b, a);
    });
}

bool FaultInjector::reaches(ProcessId a, ProcessId b) const {
    return !spares_unused_links_ || world_.network().has_link(a, b);
}

/// Applies the faults of `p` to its new links with `peer`.
void FaultInjector::catch_up(ProcessId p, ProcessId peer) {
    const Load& load = loads_.at(p.value - 1);
    for (const std::size_t fault : load.on_links)
        if (std::ranges::binary_search(states_[fault].peers, peer)) links_with(fault, peer, true);
    for (std::uint32_t i = 0; i < load.swizzles; ++i) cut_links(p, peer, true);
}

void FaultInjector::link(std::size_t fault, ProcessId from, ProcessId to, bool on) {
    Network& network = world_.network();
    const Fault& what = plan_[fault];
    const auto message = static_cast<std::uint16_t>(states_[fault].message);
    switch (what.kind) {
        case FaultKind::DropMessage:
            network.drop_next(message, from, to, fault, [this, fault](ProcessId a, ProcessId b) {
                message_dropped(fault, a, b);
            });
            return;
        case FaultKind::Reset:  // both directions share one connection
            network.reset_connection(from, to);
            blip(from, to);
            return;
        case FaultKind::DeadConnection:
            return kill_connection(std::min(from, to), std::max(from, to));
        case FaultKind::DamageFrame:
            if (!has_checksums(from, to)) return;
            world_.process(to).program()->damage_next_frame(from);
            return blip(from, to);
        case FaultKind::Cut:
            if (on)
                network.cut(from, to);
            else
                heal_link(world_, from, to);
            break;
        case FaultKind::BlackHole:
            if (on)
                network.open_hole(from, to);
            else
                network.close_hole(from, to);
            break;
        default:
            if (what.message.empty())
                network.add_trouble(from, to, trouble_of(what), on ? 1 : -1);
            else if (on)
                network.add_trouble_of(message, from, to, trouble_of(what), fault);
            break;
    }
    tell_link(from, to);
}

Network::Trouble FaultInjector::trouble_of(const Fault& fault) {
    const auto share = [&](FaultKind kind) { return fault.kind == kind ? fault.ppm : 0; };
    return {share(FaultKind::Loss), share(FaultKind::Duplicate), share(FaultKind::Reorder),
            fault.kind == FaultKind::Delay ? fault.amount : Duration{}};
}

void FaultInjector::message_dropped(std::size_t fault, ProcessId from, ProcessId to) {
    pounce(fault);
    blip(from, to);
}

bool FaultInjector::has_checksums(ProcessId from, ProcessId to) const {
    const Program* receiver = world_.process(to).program();
    return receiver != nullptr && receiver->has_checksums_with(from);
}

// Dead connections. Both directions share one connection, so `a` is the lower of the two ends.

void FaultInjector::kill_connection(ProcessId a, ProcessId b) {
    const auto tells = [this](ProcessId end, ProcessId peer) {
        Program* program = world_.process(end).program();
        return program != nullptr && program->on_connections_die(peer);
    };
    const bool a_watches = tells(a, b);
    const bool ends_watch = tells(b, a) || a_watches;
    Network& network = world_.network();
    if ((!ends_watch && !network.is_connected(a, b)) || !dead_.emplace(a, b).second) return;
    if (ends_watch) return await_new_connection(a, b);
    network.cut(a, b);
    network.cut(b, a);
    tell_links(a, b);
    const SimTime noticed = world_.now() + network.model(a, b).connection_timeout;
    world_.at(noticed, hash_words(purpose("fault/dead"), a.value, b.value), [this, &network, a, b] {
        network.time_out_connection(a, b);
        heal_link(world_, a, b);
        heal_link(world_, b, a);
        dead_.erase({a, b});
        tell_links(a, b);
    });
}

/// The links count as troubled until both programs have closed their dead connections.
void FaultInjector::await_new_connection(ProcessId a, ProcessId b) {
    const auto keeps = [this](ProcessId end, ProcessId peer) {
        const Program* program = world_.process(end).program();
        return program != nullptr && program->keeps_dead_connection(peer);
    };
    if (keeps(a, b) || keeps(b, a))
        world_.at(world_.now() + milliseconds(50),
                  hash_words(purpose("fault/dead"), a.value, b.value),
                  [this, a, b] { await_new_connection(a, b); });
    else
        dead_.erase({a, b});
    tell_links(a, b);
}

// Swizzles. The duration is divided into equal parts. In the first half, the members leave one
// after the other. In the second half they return, and the last one returns at the very end.

void FaultInjector::swizzle(std::size_t fault) {
    State& state = states_[fault];
    Prng luck(world_.luck(purpose("fault/swizzle"), state.order, 0, 0));
    // Reset the counter, because swizzle_one() uses it to number its steps from 0. The counter may
    // be above 0 if this fault had to wait for a trigger.
    state.acts = 0;
    mix(state.peers, luck);
    state.back = state.peers;
    do {
        mix(state.back, luck);
    } while (state.back.size() > 1 && state.back == state.peers);
    swizzle_one(fault);
}

/// Cuts off the next member. Once all have left, lets the next one return.
void FaultInjector::swizzle_one(std::size_t fault) {
    State& state = states_[fault];
    const std::size_t all = state.peers.size();
    const std::uint64_t turn = state.acts;
    if (turn < all) {
        cut_off(state.peers[turn], true);
        state.off.push_back(state.peers[turn]);
    } else if (turn > all) {
        const ProcessId back = state.back[turn - all - 1];
        std::erase(state.off, back);
        cut_off(back, false);
    }
    const Duration part = plan_[fault].duration / static_cast<std::int64_t>(2 * all);
    if (turn + 1 < 2 * all) schedule(fault, part, &FaultInjector::swizzle_one);
}

/// Cuts the links between this process and all others, or heals them.
void FaultInjector::cut_off(ProcessId p, bool on) {
    for (ProcessId other(1); other.value <= loads_.size(); other = other.next())
        if (other != p && reaches(p, other)) cut_links(p, other, on);
    std::uint32_t& swizzles = loads_.at(p.value - 1).swizzles;
    swizzles = on ? swizzles + 1 : swizzles - 1;
}

void FaultInjector::cut_links(ProcessId p, ProcessId other, bool on) {
    for (const auto& [from, to] : {std::pair(p, other), std::pair(other, p)}) {
        if (on)
            world_.network().cut(from, to);
        else
            heal_link(world_, from, to);
        tell_link(from, to);
    }
}

// Reports.

Network::Health FaultInjector::health_of(ProcessId from, ProcessId to) const {
    const Network::Health health = world_.network().health(from, to);
    const bool dead = dead_.contains(std::minmax(from, to));
    return dead ? std::max(health, Network::Health::Troubled) : health;
}

void FaultInjector::tell_links(ProcessId a, ProcessId b) {
    tell_link(a, b);
    tell_link(b, a);
}

/// A link counts as troubled until all delayed messages have arrived, because later messages must
/// wait behind them.
void FaultInjector::tell_link(ProcessId from, ProcessId to) {
    using Health = Network::Health;
    const Health health = health_of(from, to);
    LinkReport& report = links_[{from, to}];
    if (health != Health::Good || report.told == Health::Good) return tell_link(from, to, health);
    const SimTime clear = world_.network().latest_arrival(from, to);
    report.clears = clear;
    if (clear == world_.now()) return tell_link(from, to, health);
    tell_link(from, to, Health::Troubled);
    world_.at(clear, hash_words(purpose("fault/link"), from.value, to.value), [this, from, to] {
        const bool good = health_of(from, to) == Health::Good;
        if (good && world_.now() >= links_[{from, to}].clears) tell_link(from, to, Health::Good);
    });
}

void FaultInjector::tell_link(ProcessId from, ProcessId to, Network::Health health) {
    using Health = Network::Health;
    if (std::exchange(links_[{from, to}].told, health) == health) return;
    world_.emit(from, LinkTroubled{to, health != Health::Good, health == Health::Cut});
}

/// Reports a fault on the link that is over at once.
void FaultInjector::blip(ProcessId from, ProcessId to) {
    if (links_[{from, to}].told != Network::Health::Good) return;
    world_.emit(from, LinkTroubled{to, true, false});
    world_.emit(from, LinkTroubled{to, false, false});
}

}  // namespace lockstep::sim
