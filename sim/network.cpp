#include "sim/network.hpp"

#include "core/base/assert.hpp"
#include "sim/world.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::sim {
namespace {

std::uint32_t sum(std::uint32_t model, std::int64_t trouble) {
    return static_cast<std::uint32_t>(std::clamp<std::int64_t>(model + trouble, 0, million));
}

}  // namespace

// Links.

void Network::add_process() {
    ends_.emplace_back();
}

Link& Network::make_links(ProcessId from, ProcessId to) {
    LOCKSTEP_ASSERT(from && to && std::max(from, to).value < ends_.size(),
                    "link from {} to {}, but there are {} processes", from.value, to.value,
                    ends_.size() - 1);
    const auto [low, high] = std::minmax(from, to);
    auto& pairs = ends_[high.value].pairs;
    if (pairs.size() <= low.value) pairs.resize(low.value + 1);
    pairs[low.value] = std::make_unique<std::array<Link, 2>>(std::array{unused_, unused_});
    for (const auto& [a, b] : {std::pair(from, to), std::pair(to, from)}) {
        Link& made = *find(a, b);
        made.from = a;
        made.to = b;
        made.back = find(b, a);
        std::vector<ProcessId>& peers = ends_[a.value].peers;
        peers.insert(std::ranges::lower_bound(peers, b), b);
        if (a == b) break;
    }
    refresh(*find(from, to));
    if (on_new_links_) on_new_links_(from, to);
    return *find(from, to);
}

void Network::combine(Link& link) {
    link.loss_ppm = sum(link.model.loss_ppm, link.loss_trouble);
    link.duplicate_ppm = sum(link.model.duplicate_ppm, link.duplicate_trouble);
    link.reorder_ppm = sum(link.model.reorder_ppm, link.reorder_trouble);
}

void Network::set_model(ProcessId from, ProcessId to, const LinkModel& model) {
    LOCKSTEP_ASSERT(model.delay.min >= Duration{} && model.delay.max >= model.delay.min &&
                        model.connection_timeout > Duration{},
                    "min={} max={} timeout={}", model.delay.min.ns, model.delay.max.ns,
                    model.connection_timeout.ns);
    Link& changed = link(from, to);
    changed.model = model;
    changed.own_model = true;
    combine(changed);
}

void Network::set_default(const LinkModel& model) {
    unused_.model = model;
    combine(unused_);
    for (ProcessId from(1); from.value < ends_.size(); from = from.next())
        for (const ProcessId to : peers_of(from)) {
            Link& made = link(from, to);
            if (made.own_model) continue;
            made.model = model;
            combine(made);
        }
}

void Network::add(Link& link, const Trouble& trouble, std::int64_t sign) {
    link.loss_trouble += sign * trouble.loss_ppm;
    link.duplicate_trouble += sign * trouble.duplicate_ppm;
    link.reorder_trouble += sign * trouble.reorder_ppm;
    link.extra_delay += trouble.delay * sign;
    combine(link);
}

void Network::add_trouble(ProcessId from, ProcessId to, const Trouble& trouble, std::int64_t sign) {
    Link& troubled = link(from, to);
    add(troubled, trouble, sign);
    if (sign * trouble.loss_ppm < 0) revive(troubled);
}

// Faults that aim at one kind of message.

void Network::add_trouble_of(std::uint16_t message_kind, ProcessId from, ProcessId to,
                             const Trouble& trouble, std::uint64_t order) {
    Link& troubled = link(from, to);
    troubled.of_kind.push_back({message_kind, trouble, order});
    of_kind_.emplace_back(order, &troubled);
    note_kinds();
}

void Network::forget_trouble(std::uint64_t order) {
    std::vector<Link*> lossy;
    std::erase_if(of_kind_, [&](const auto& one) {
        if (one.first != order) return false;
        std::erase_if(one.second->of_kind, [&](const Link::KindTrouble& t) {
            if (t.order == order && t.trouble.loss_ppm > 0) lossy.push_back(one.second);
            return t.order == order;
        });
        return true;
    });
    note_kinds();
    for (Link* const each : lossy) revive(*each);
}

Network::Trouble Network::trouble_of(const Link& link, std::uint16_t kind) {
    Trouble sum;
    for (const Link::KindTrouble& t : link.of_kind) {
        if (t.kind != kind) continue;
        sum.loss_ppm += t.trouble.loss_ppm;
        sum.duplicate_ppm += t.trouble.duplicate_ppm;
        sum.reorder_ppm += t.trouble.reorder_ppm;
        sum.delay += t.trouble.delay;
    }
    return sum;
}

void Network::drop_next(std::uint16_t message_kind, ProcessId from, ProcessId to,
                        std::uint64_t order, Dropped dropped) {
    drops_.push_back({message_kind, from, to, order, std::move(dropped)});
    note_kinds();
}

void Network::forget_drop(std::uint64_t order) {
    std::erase_if(drops_, [order](const Drop& d) { return d.order == order; });
    note_kinds();
}

bool Network::drop_asked(const Envelope& message) {
    const auto drop = std::ranges::find_if(drops_, [&message](const Drop& d) {
        return d.kind == message.payload.kind() && (!d.from || d.from == message.from) &&
               (!d.to || d.to == message.to);
    });
    if (drop == drops_.end()) return false;
    const auto dropped = std::move(drop->dropped);
    forget_drop(drop->order);
    if (dropped) dropped(message.from, message.to);
    return true;
}

SimTime Network::latest_arrival() const {
    SimTime latest = world_.now();
    for (ProcessId from(1); from.value < ends_.size(); from = from.next())
        for (const ProcessId to : peers_of(from))
            if (const Link& made = link(from, to); made.first != Link::none)
                latest = std::max(latest, made.last_arrival);
    return latest;
}

SimTime Network::latest_arrival(ProcessId from, ProcessId to) const {
    const Link& of = link(from, to);
    // Of datagrams, only the noticeably late ones are recorded.
    const bool idle = of.model.mode == LinkMode::Ordered && of.first == Link::none;
    return idle ? world_.now() : std::max(world_.now(), of.last_arrival);
}

// Cuts.

void Network::cut(ProcessId from, ProcessId to) {
    Link& over = link(from, to);
    if (over.cuts++ > 0) return;
    refresh(over);
    watch(over);
    watch(back(over));
}

void Network::heal(ProcessId from, ProcessId to) {
    Link& over = link(from, to);
    LOCKSTEP_ASSERT(over.cuts > 0, "the link from {} to {} is healed, but was not cut", from.value,
                    to.value);
    if (--over.cuts > 0) return;
    refresh(over);
    send_again(over);
    if (over.notice.pending && over.notice.waits) tell_after_delay(over);
}

// Black holes.

void Network::open_hole(ProcessId from, ProcessId to) {
    Link& over = link(from, to);
    if (over.holes++ == 0) refresh(over);
}

void Network::close_hole(ProcessId from, ProcessId to) {
    Link& over = link(from, to);
    LOCKSTEP_ASSERT(over.holes > 0, "the link from {} to {} has no black hole to close", from.value,
                    to.value);
    if (--over.holes == 0) refresh(over);
}

Network::Health Network::health(ProcessId from, ProcessId to) const {
    const Link& of = link(from, to);
    if (of.cuts > 0 || of.holes > 0 || of.loss_trouble >= million) return Health::Cut;
    if (of.loss_trouble > 0 || of.reorder_trouble > 0 || of.extra_delay > Duration{})
        return Health::Troubled;
    const auto suffers = [](const Link::KindTrouble& t) {
        return t.trouble.loss_ppm > 0 || t.trouble.reorder_ppm > 0 || t.trouble.delay > Duration{};
    };
    return std::ranges::any_of(of.of_kind, suffers) ? Health::Troubled : Health::Good;
}

}  // namespace lockstep::sim
