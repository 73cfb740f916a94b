// Ordered links: connections that behave like TCP.
#include "sim/network.hpp"
#include "sim/purpose.hpp"
#include "sim/world.hpp"

#include <algorithm>

namespace lockstep::sim {

void Network::hold(InFlight& message) {
    if (!message.held) ++held_;
    message.held = true;
}

/// Used after a cut if all further retransmissions will be lost. The messages that the cut held
/// stay held. Later messages that are still in flight must then wait behind them.
void Network::keep_behind(Link& link) {
    bool behind = false;
    for (std::uint32_t slot = link.first; slot != Link::none; slot = messages_[slot].next) {
        InFlight& message = messages_[slot];
        behind = behind || message.sequence == 0;
        if (!behind) continue;
        message.sequence = 0;
        hold(message);
    }
}

/// Called when a cut has healed. Sends the held messages again, in order, and delays later messages
/// so that they stay behind.
void Network::send_again(Link& link) {
    if (link.starved) {
        keep_behind(link);
        return;
    }
    SimTime last = world_.now_;
    std::uint64_t ordinal = 0;
    bool moved = false;
    for (std::uint32_t slot = link.first; slot != Link::none; slot = messages_[slot].next) {
        InFlight& message = messages_[slot];
        const bool waits = message.sequence == 0;
        if (waits) {
            const std::uint64_t luck =
                world_.luck(purpose("again"), link.word(),
                            static_cast<std::uint64_t>(world_.now_.ns), ordinal++);
            message.arrives = world_.now_ + delay(link, luck);
        }
        message.arrives = std::max(message.arrives, last);
        last = message.arrives;
        moved = moved || waits;
        if (moved) queue(link, slot, 0);
    }
    link.last_arrival = std::max(link.last_arrival, last);
}

bool Network::loses_all(const Link& link, const Envelope& message) const {
    return link.loss_ppm + trouble_of(link, message.payload.kind()).loss_ppm >= 1'000'000;
}

/// Called when the chance of a loss has become smaller. The next retransmission may now get
/// through.
void Network::revive(Link& link) {
    if (!link.starved) return;
    if (link.first != Link::none && loses_all(link, messages_[link.first].envelope)) return;
    link.starved = false;
    refresh(link);
    if (link.cuts == 0) send_again(link);
}

// Timeouts.

/// True if data or its acknowledgements cannot get through.
bool Network::stuck(const Link& over) {
    return over.cuts > 0 || over.starved || back(over).cuts > 0 ||
           world_.processes_[over.to.value - 1]->frozen_;
}

SimTime Network::oldest_unacked(const Link& link) const {
    if (link.first == Link::none) return link.delivered_unacked;
    return std::min(link.delivered_unacked, messages_[link.first].envelope.sent);
}

/// Makes sure that the connection times out if it is stuck with unacknowledged data.
void Network::watch(Link& link) {
    const SimTime oldest = oldest_unacked(link);
    if (!stuck(link) || oldest == SimTime::never()) return;
    if (world_.processes_[link.from.value - 1]->frozen_) return;  // on_thaw calls this again
    const SimTime due = std::max(oldest + link.model.connection_timeout, world_.now_);
    if (link.timeout_queued <= due) return;
    link.timeout_queued = due;
    link.timeout_sequence = world_.push(due, StepKind::LinkTimeout,
                                        (link.from.value << 16) | link.to.value, link.word(), 0);
}

/// Call this when the state of this link or of the opposite link has changed. If acknowledgements
/// get through again, everything that was delivered counts as acknowledged.
void Network::refresh(Link& link) {
    for (Link* const each : {&link, &back(link)}) {
        const Link& answers = back(*each);
        const Process& receiver = *world_.processes_[each->to.value - 1];
        if (answers.cuts == 0 && !receiver.frozen_) each->delivered_unacked = SimTime::never();
        each->plain = !stuck(*each) && each->holes == 0 && receiver.up() && !each->notice.pending &&
                      !answers.notice.pending;
    }
}

void Network::refresh_all(ProcessId p) {
    for (const ProcessId q : peers_of(p)) refresh(link(q, p));
}

void Network::timeout(const QueueEntry& entry) {
    Link& over = link(ProcessId(entry.slot >> 16), ProcessId(entry.slot & 0xffff));
    if (over.timeout_sequence != entry.sequence) return;
    over.timeout_queued = SimTime::never();
    over.timeout_sequence = 0;
    // A frozen kernel does not time out its connections. on_thaw checks the link again.
    if (!stuck(over) || world_.processes_[over.from.value - 1]->frozen_) return;
    const SimTime oldest = oldest_unacked(over);
    if (oldest == SimTime::never()) return;
    if (oldest + over.model.connection_timeout > entry.time) {
        watch(over);
        return;
    }
    world_.begin_step(entry, over.from, over.to.value);
    time_out_connection(over.from, over.to);
}

void Network::on_freeze(ProcessId p) {
    refresh_all(p);
    for (const ProcessId q : peers_of(p)) watch(link(q, p));
}

void Network::on_thaw(ProcessId p) {
    refresh_all(p);
    for (const ProcessId q : peers_of(p)) watch(link(p, q));
}

// Resets.

void Network::lose_in_flight(Link& link) {
    for (std::uint32_t slot = link.first; slot != Link::none;) {
        const std::uint32_t next = messages_[slot].next;
        release(slot);
        slot = next;
    }
    link.first = Link::none;
    link.last = Link::none;
    link.delivered_unacked = SimTime::never();
    link.last_arrival = world_.now_;
    link.starved = false;
    link.open = false;
}

void Network::break_connection(Link& one, Link& other) {
    lose_in_flight(one);
    lose_in_flight(other);
    ++one.epoch;
    other.epoch = one.epoch;
    refresh(one);
}

void Network::reset_connection(ProcessId a, ProcessId b) {
    Link& there = link(a, b);
    Link& here = link(b, a);
    if (!there.open && !here.open) return;
    break_connection(there, here);
    tell(there, world_.now_, world_.now_);
    if (a != b) tell(here, world_.now_, world_.now_);
}

void Network::time_out_connection(ProcessId a, ProcessId b) {
    Link& there = link(a, b);
    Link& here = link(b, a);
    if (!is_connected(a, b)) {
        // One end has closed the connection already, but its notice is lost with the connection.
        for (Link* const each : {&there, &here})
            if (each->notice.idle) leave_unaware(*each);
        return;
    }
    const bool b_is_idle = may_stay_unaware(there);
    const bool a_is_idle = may_stay_unaware(here);
    break_connection(there, here);
    const auto end = [this](Link& to_end, bool is_idle) {
        if (is_idle) return leave_unaware(to_end);
        tell(to_end, world_.now_, world_.now_);
    };
    end(there, b_is_idle);
    if (a != b) end(here, a_is_idle);
}

/// Tells `link.to` that its connection with `link.from` is gone. The notice arrives at the time
/// `at`. If the link is cut then, the notice arrives soon after the cut heals, or at `latest`.
void Network::tell(Link& link, SimTime at, SimTime latest) {
    if (!world_.processes_[link.to.value - 1]->up()) return;
    link.notice.latest = link.notice.pending ? std::min(link.notice.latest, latest) : latest;
    link.notice.pending = true;
    link.notice.waits = false;
    link.notice.idle = false;
    link.notice.sequence = world_.push(at, StepKind::ResetNotice,
                                       (link.from.value << 16) | link.to.value, link.word(), 0);
    refresh(link);
}

void Network::tell_after_delay(Link& link) {
    const std::uint64_t luck =
        world_.luck(purpose("reset"), link.word(), static_cast<std::uint64_t>(world_.now_.ns), 0);
    const bool idle = link.notice.idle;
    tell(link, world_.now_ + delay(link, luck), world_.now_ + link.model.connection_timeout);
    link.notice.idle = idle;
}

void Network::notice(const QueueEntry& entry) {
    Link& over = link(ProcessId(entry.slot >> 16), ProcessId(entry.slot & 0xffff));
    if (!over.notice.pending || over.notice.sequence != entry.sequence) return;
    if (over.cuts > 0 && entry.time < over.notice.latest) {
        over.notice.waits = true;
        over.notice.sequence =
            world_.push(over.notice.latest, entry.kind, entry.slot, over.word(), 0);
        return;
    }
    if (over.cuts > 0 && over.notice.idle) return leave_unaware(over);
    world_.begin_step(entry, over.to, over.from.value);
    give_notice(over);
}

void Network::give_notice(Link& link) {
    link.notice = ResetNotice();
    refresh(link);
    world_.emit(link.to, LinkWasReset{link.from});
    world_.processes_[link.to.value - 1]->was_reset(link.from);
}

// Half-open connections. In these functions, `link.to` is the end that may be unaware.

/// Call this before the connection is broken.
bool Network::may_stay_unaware(const Link& link) {
    return link.model.half_open && world_.processes_[link.to.value - 1]->up() &&
           oldest_unacked(back(link)) == SimTime::never() &&
           (!link.notice.pending || link.notice.idle);
}

void Network::leave_unaware(Link& link) {
    link.notice = {.pending = true, .latest = SimTime::never(), .idle = true};
    refresh(link);
}

/// `link.to` sends over a connection that is gone. A reset answers it, or its data times out.
void Network::probe_old_connection(Link& link) {
    if (!link.notice.idle) return;
    link.notice.idle = false;
    tell_after_delay(link);
}

/// A message comes over a new connection. It must not overtake a notice that is on its way.
void Network::meet_new_connection(Link& link) {
    if (!link.notice.idle || link.notice.sequence != 0) return give_notice(link);
    link.notice = ResetNotice();
    refresh(link);
}

void Network::on_start(ProcessId p) {
    refresh_all(p);
}

void Network::on_crash(ProcessId p, CrashKind how) {
    for (const ProcessId q : peers_of(p)) {
        Link& to_peer = link(p, q);
        Link& from_peer = link(q, p);
        from_peer.notice = ResetNotice();
        if (!to_peer.open && !from_peer.open) continue;
        const bool idle = may_stay_unaware(to_peer);
        break_connection(to_peer, from_peer);
        if (q == p) continue;
        to_peer.notice.idle = idle;
        if (idle && how == CrashKind::Power)
            leave_unaware(to_peer);
        else
            tell_after_delay(to_peer);
    }
    refresh_all(p);
}

}  // namespace lockstep::sim
