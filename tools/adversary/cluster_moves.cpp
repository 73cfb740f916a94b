// The moves that all layers have.
#include "core/base/in_seconds.hpp"
#include "core/base/joined.hpp"
#include "tools/adversary/cluster.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace lockstep::adversary {
namespace {

constexpr std::array<const char*, Packet::Kinds> packet_names{"requests for votes",
                                                              "votes",
                                                              "appends",
                                                              "answers to appends",
                                                              "snapshots",
                                                              "answers to snapshots",
                                                              "requests",
                                                              "replies to requests",
                                                              "wake-ups"};

}  // namespace

void Cluster::play(const Move& move) {
    using enum Move::Kind;
    if (scenario::is_what_if(move.kind)) return what_if(move);
    pass(milliseconds(1));
    Choices choices(move.variant);
    Host* const leader = move.server == 0 ? a_leader(choices) : nullptr;
    const std::uint64_t place = move.server == 0 ? choices.below(hosts_.size()) : move.server - 1;
    Host& host = leader != nullptr ? *leader : hosts_[place % hosts_.size()];
    // Without a leader, such moves would do nothing until the next `elect`.
    const bool needs_leader = move.kind == Tick || move.kind == Propose || move.kind == Acquire;
    const bool elects =
        move.kind == Elect || (needs_leader && move.server == 0 && leader == nullptr);
    if (elects || scenario::disturbs(move.kind)) end_calm();
    const scenario::MoveGroup family = scenario::group_of(move.kind);
    if (elects)
        elect(host, choices);
    else if (move.kind == Lag)
        lag(host, choices);
    else if (family == scenario::MoveGroup::Coup)
        plot(move.kind, host, choices);
    else if (move.kind == Calm)
        work(choices);
    else if (family == scenario::MoveGroup::Operation)
        operate(move.kind, host, choices);
    else if (family == scenario::MoveGroup::Cluster)
        disturb(move.kind, host, choices);
    else if (runs(host))
        act(move.kind, host, choices);
    on_time();
    flow(move.steps, choices);
}

/// A leader that was replaced may not know it yet, so there can be several.
Cluster::Host* Cluster::a_leader(Choices& choices) {
    const auto group = static_cast<std::uint32_t>(choices.below(groups_));
    const std::uint64_t first = choices.below(hosts_.size());
    for (std::size_t i = 0; i < hosts_.size(); ++i)
        if (Host& host = hosts_[(first + i) % hosts_.size()];
            host.up && replica(host, group).leads())
            return &host;
    return nullptr;
}

void Cluster::disturb(Move::Kind kind, Host& host, Choices& choices) {
    using enum Move::Kind;
    if (kind == Tick) {
        wake(host, stage.settings.heartbeat, 0);
    } else if (kind == Wait) {
        const Duration span = stage.settings.ttl / std::int64_t(1 + choices.below(4));
        stage.tell({}, "{} pass", span_in_seconds(span));
        run_for(span, [] { return false; });
    } else if (kind == PowerLoss || kind == Kill) {
        stage.tell(NoteKind::Restart, host.id, "FAULT: {}, and starts again",
                   kind == Kill ? "is killed" : "loses power");
        for (LogDisk& disk : host.disks) disk.kill();
        if (kind == PowerLoss)
            for (LogDisk& disk : host.disks) disk.lose_power(choices);
        restart(host);
    } else if (kind == Late) {
        deliver_late(choices);
    } else if (kind == Drop) {
        drop(host, choices);
    } else if (kind == Cut) {
        cut(host, choices);
    } else if (kind == Mute) {
        mute(host, choices);
    } else if (kind == Stall && failing_syncs.in(stage.settings) && !choices.rarely(3)) {
        failing_ |= only(host.id);
    } else if (kind == Stall) {
        stalled_ = (choices.rarely(2) ? stalled_ : 0) | only(host.id);
        for (const Host& each : hosts_)
            if ((stalled_ & only(each.id)) != 0)
                stage.tell(NoteKind::Fault, each.id, "FAULT: its disk hangs");
    } else if (kind == Pause) {
        paused_ = only(host.id);
        stage.tell(NoteKind::Fault, host.id, "FAULT: is the one server that is paused");
    } else if (kind == Heal) {
        stage.tell(stage.kind_of_healing(), {}, "all faults end");
        heal();
    } else if (const NodeId peer = hosts_[choices.below(hosts_.size())].id;
               host.up && peer != host.id) {
        stage.tell(NoteKind::Fault, host.id, "FAULT: its link to n{} is reset", peer.value);
        reset_link(host, peer);
    }
}

/// Lets time pass for all servers, but only this one looks at its clock.
void Cluster::wake(Host& host, Duration least, Servers frozen) {
    if (!runs(host)) return;
    pass(least, frozen);
    stage.tell(host.id, "runs its timers, after {}", span_in_seconds(least));
    tick(host);
}

void Cluster::elect(Host& host, Choices& choices) {
    if (!host.up) return;
    const auto group = static_cast<std::uint32_t>(choices.below(groups_));
    const Duration wait = time_until(host, replica(host, group).wake_at());
    // A leader whose clock stands still goes on leading for longest.
    Servers frozen = 0;
    if (choices.rarely(2) && !stage.relies_on_clocks())
        for (const Host& other : hosts_)
            if (&other != &host && other.up && replica(other, group).leads()) {
                frozen |= only(other.id);
                stage.tell(NoteKind::Fault, other.id, "FAULT: its clock stands still for a while");
            }
    wake(host, std::max(wait, stage.settings.election_min), frozen);
}

void Cluster::restart(Host& host) {
    host.up = false;
    for (LogDisk& disk : host.disks) disk.kill();
    open_disks(host);
    follow_disks(host);
}

void Cluster::deliver_late(Choices& choices) {
    for (auto left = 1U << choices.below(5); left > 0 && !past_.empty(); --left) {
        const std::uint64_t reach = std::min<std::uint64_t>(past_.size(), 4U << choices.below(7));
        const auto place = past_.end() - std::ptrdiff_t(1 + choices.below(reach));
        if (!runs(host_of(place->to))) continue;
        Packet packet = *place;
        if (!repeats_messages()) past_.erase(place);
        deliver_old(std::move(packet));
    }
}

void Cluster::deliver_old(Packet packet) {
    if (stage.tells())
        stage.tell(NoteKind::Fault, packet.receiver(), "FAULT: receives an old message from {}: {}",
                   stage.name(packet.sender()), describe(packet));
    deliver(std::move(packet));
}

void Cluster::drop(const Host& host, Choices& choices) {
    const bool outgoing = choices.rarely(3);
    const auto stays = [&](const Packet& packet) {
        return (outgoing ? packet.from : packet.to) != host.id;
    };
    const auto lost = std::ranges::stable_partition(flying_, stays);
    if (lost.empty()) return;
    stage.tell(NoteKind::Fault, host.id, "FAULT: the messages on their way {} it are lost ({})",
               outgoing ? "from" : "to", lost.size());
    for (Packet& packet : lost) shelve(std::move(packet));
    flying_.erase(lost.begin(), lost.end());
}

void Cluster::cut(const Host& host, Choices& choices) {
    const Servers everyone = (Servers{2} << hosts_.size()) - 2;
    const Servers side = only(host.id) | (choices.rarely(2) ? choices.below(everyone) : 0);
    const std::uint64_t ways = choices.below(6);
    const bool hears = ways == 4;
    const bool is_heard = ways == 5;
    loses_ = choices.below(2) == 0;
    std::vector<std::string> names;
    for (const Host& each : hosts_) {
        const bool inside = (side & only(each.id)) != 0;
        deaf_[each.id.value] = (inside ? hears : is_heard) ? 0 : everyone & (inside ? ~side : side);
        if (inside && stage.tells()) names.push_back(stage.name(each.id));
    }
    if (!stage.tells()) return;
    const char* links = hears ? "from" : is_heard ? "to" : "from and to";
    stage.tell(NoteKind::Fault, {},
               "FAULT: the only cut is now around {}: messages {} there are {}", joined(names),
               links, loses_ ? "lost" : "held up");
}

void Cluster::mute(const Host& host, Choices& choices) {
    const std::uint64_t kind = choices.below(Packet::Kinds);
    const bool all = choices.rarely(2);
    loses_ = choices.below(2) == 0;
    std::ranges::fill(muted_, 0);
    muted_[kind] = all ? ~Servers{0} : only(host.id);
    stage.tell(NoteKind::Fault, all ? NodeId() : host.id,
               "FAULT: {} {} are {}, in place of any other kind", all ? "all" : "its incoming",
               packet_names.at(kind), loses_ ? "lost" : "held up");
}

void Cluster::run_with_slow_links(Duration span) {
    stage.tell(NoteKind::Fault, {}, "FAULT: all answers to appends are held up for {}",
               span_in_seconds(span));
    end_calm();
    Servers& muted = muted_[raft::Message(raft::AppendReply{}).index()];
    const Servers were_muted = std::exchange(muted, ~Servers{0});
    const bool did_lose = std::exchange(loses_, false);
    run_for(span, [] { return false; });
    muted = were_muted;
    loses_ = did_lose;
}

void Cluster::heal() {
    std::ranges::fill(deaf_, 0);
    std::ranges::fill(muted_, 0);
    stalled_ = failing_ = paused_ = slow_ = 0;
}

void Cluster::operate(Move::Kind kind, const Host& server, Choices& choices) {
    using events::ChangeKind;
    Host* const leader = a_leader(choices);
    if (leader == nullptr || (paused_ & only(leader->id)) != 0) return;
    const raft::Member* const known = replica(*leader, 0).members().find(server.id);
    const ChangeKind requested = kind == Move::Kind::Transfer ? ChangeKind::Transfer
                                 : known == nullptr           ? ChangeKind::AddLearner
                                 : known->votes               ? ChangeKind::Remove
                                                              : ChangeKind::Promote;
    // A removed server never returns, so a cluster would soon have only one.
    if (requested == ChangeKind::Remove && choices.below(3) != 0) return;
    stage.tell(NoteKind::Call, {}, "the operator asks for: {} n{}", events::to_string(requested),
               server.id.value);
    change({requested, server.id}, *leader, choices);
}

}  // namespace lockstep::adversary
