#include "scenarios/services/lockstepd/node_audit.hpp"

#include "core/base/assert.hpp"
#include "scenarios/services/lockstepd/messages.hpp"

#include <algorithm>
#include <string>
#include <variant>

namespace lockstep::services::lockstepd {

NodeAudit::NodeAudit(node::Node& node, sim::Process& process, Scene& scene)
    : node_(node), process_(process), scene_(scene), forwards_(node), groups_(scene.groups.size()) {
    for (std::uint32_t group = 0; group < groups_.size(); ++group) follow_members(group);
}

/// Returns nothing for a message of Raft.
std::optional<node::Letter> NodeAudit::read(const Blob& frame, NodeId receiver) const {
    using Traits = sim::PayloadTraits<PeerFrame>;
    if (Traits::kind_of({0, frame}) < Traits::kind) return std::nullopt;
    const node::Config own{scene_.config.cluster, receiver, scene_.config.groups};
    auto letter = node::open_letter(frame.bytes(), own);
    LOCKSTEP_ASSERT(letter.ok(), "{}", letter.error().message);
    return std::move(letter).value();
}

void NodeAudit::before_call(node::CallId id, const Call& call) {
    if (call.verb == Verb::Bad || call.verb == Verb::Health || call.verb == Verb::Status) return;
    const node::Config& config = node_.config();
    const bool yields = call.verb == Verb::Acquire || call.verb == Verb::Open ||
                        call.verb == Verb::Show || call.verb == Verb::List;
    const raft::Replica& own = replica(call.group);
    if (call.idle && call.change.kind != events::ChangeKind::Remove &&
        std::ranges::count(own.members_at(own.commit_index()).retired, call.change.server) > 0)
        doomed_.insert(id);
    const std::size_t waiting = node_.waiting_calls();
    arrival_ = {id, call,
                node_.open_calls() - waiting >= config.calls_max * (yields ? 1 : 2) ||
                    (call.wait.ns > 0 && waiting >= config.waiting_max)};
}

void NodeAudit::before_frame(const Blob& frame) {
    const auto letter = read(frame, process_.id());
    if (!letter) return;
    if (const auto* reply = std::get_if<node::Reply>(&letter->content))
        forwards_.received(*reply, process_.now());
    const auto* ask = std::get_if<node::Ask>(&letter->content);
    if (ask == nullptr) return;
    // Any step may begin to correct the address.
    if (ask->id % 8 == 0 && groups_[letter->group].wrong_since == sim::SimTime::never())
        try_stale(*letter);
    groups_[letter->group].asks.emplace(letter->peer, ask->id);
    if (!node_.server(letter->group).serves() || ask->term != replica(letter->group).term())
        too_early_ = ask->id;
    // Orders that give something back have twice the room.
    const lock::Order::Kind kind = ask->order.kind;
    const bool takes = kind == lock::Order::Kind::Acquire || kind == lock::Order::Kind::Open;
    const raft::Replica& own = replica(letter->group);
    const std::uint64_t backlog = own.last_index().value - own.commit_index().value;
    if (ask->kind == node::Ask::Kind::Order &&
        backlog < node_.config().server.pending * (takes ? 1 : 2))
        has_room_ = ask->id;
    if (ask->kind == node::Ask::Kind::Change && own.voters().size() > 1) unconfirmed_ = ask->id;
    if (own.transfers() && has_room_ == ask->id &&
        !node_.server(letter->group).table().number_of(node::quiet_lock))
        too_early_ = ask->id;
}

/// An ask of an earlier term, or from a server that knows newer members, must only be turned away.
void NodeAudit::try_stale(node::Letter letter) {
    auto& ask = std::get<node::Ask>(letter.content);
    if (ask.kind >= node::Ask::Kind::Change && ask.id % 16 == 0)
        ask.change.after = replica(letter.group).members().since.next();
    else
        ask.term = Term(1);  // nobody leads it
    const NodeId sender = std::exchange(letter.peer, process_.id());
    Writer frame;
    node::encode(letter, {scene_.config.cluster, sender, scene_.config.groups}, frame);
    node::Effects effects;
    node_.on_frame(frame.bytes(), {process_.now()}, effects);
    const auto answer = effects.frames.size() == 1 && effects.reports.empty()
                            ? read(effects.frames.front().bytes, sender)
                            : std::nullopt;
    const auto* reply = answer ? std::get_if<node::Reply>(&answer->content) : nullptr;
    LOCKSTEP_ASSERT(reply != nullptr && reply->status == node::Reply::Status::Later,
                    "{} would act on a stale ask", process_.name());
}

void NodeAudit::before_leave() {
    leaving_ = true;
    const LocalTime now = process_.now();
    for (std::uint32_t group = 0; group < groups_.size(); ++group) {
        const raft::Replica& own = replica(group);
        groups_[group].has_successor =
            own.leads() &&
            own.may_transfer(own.best_successor(now), now) == events::ChangeStatus::Begun;
    }
}

/// When a connection is reset, a leader must assume that its last messages to the peer are lost.
void NodeAudit::after_reset(NodeId peer) {
    forwards_.was_reset(peer, process_.now());
    for (std::uint32_t group = 0; group < groups_.size(); ++group) {
        const auto* leader = std::get_if<raft::Leader>(&replica(group).role());
        if (leader == nullptr) continue;
        const auto found = std::ranges::find(leader->peers, peer, &raft::Peer::id);
        LOCKSTEP_ASSERT(found == leader->peers.end() || !found->listens(),
                        "the leader of group {} ignores a reset of its link", group);
    }
}

void NodeAudit::after(std::span<const node::Effects::Frame> frames,
                      std::span<const node::Effects::Answer> answers,
                      std::span<const node::Effects::Report> reports) {
    if (arrival_) check_admission(*arrival_, answers);
    arrival_.reset();
    for (const node::Effects::Answer& answer : answers) {
        if (const auto key = keys_.extract(answer.call))
            forwards_.closed(key.mapped(), answer.response);
        LOCKSTEP_ASSERT(doomed_.erase(answer.call) == 0 || answer.response.status != 200 ||
                            !scene_.weather.disks_honest(),
                        "{} gives a removed server a role", process_.name());
    }
    for (const node::Effects::Frame& frame : frames) take(frame);
    for (const node::Effects::Report& report : reports) take(report);
    has_room_.reset();
    unconfirmed_.reset();
    LOCKSTEP_ASSERT(!too_early_, "{} does not turn away an ask that it cannot serve",
                    process_.name());
    for (std::uint32_t group = 0; group < groups_.size(); ++group) {
        check_asks(group);
        check_address(group);
    }
    const auto moves = static_cast<std::size_t>(std::ranges::count(groups_, true, &Group::moved));
    const std::size_t open = node_.open_calls();
    LOCKSTEP_ASSERT(open >= keys_.size() && open <= keys_.size() + moves,
                    "{} has {} calls open, and {} callers", process_.name(), open, keys_.size());
    forwards_.check_timer();
    check_leave();
    check_early_tick();
}

void NodeAudit::check_admission(const Arrival& arrival,
                                std::span<const node::Effects::Answer> answers) {
    const auto answer = std::ranges::find(answers, arrival.id, &node::Effects::Answer::call);
    if (answer == answers.end()) {
        const std::uint64_t key = keys_[arrival.id] = node_.key_of(arrival.id);
        forwards_.opened(key, arrival.call, process_.now());
    }
    const bool refused =
        answer != answers.end() && answer->response.body.find("overloaded") != std::string::npos;
    // As a leader, the node has limits of its own.
    const bool leads = std::ranges::any_of(groups_, [](const Group& g) { return bool(g.term); });
    LOCKSTEP_ASSERT(leaving_ || refused == arrival.over_limit || (refused && leads),
                    "{} {} call {}, with {} open", process_.name(), refused ? "refuses" : "takes",
                    arrival.id.value, node_.open_calls());
}

void NodeAudit::take(const node::Effects::Frame& frame) {
    const auto letter = read(frame.bytes, frame.to);
    if (!letter) return;
    if (const auto* ask = std::get_if<node::Ask>(&letter->content))
        forwards_.sent(frame.to, letter->group, *ask, process_.now());
    const auto* reply = std::get_if<node::Reply>(&letter->content);
    if (reply == nullptr) return;
    const bool asked = groups_[letter->group].asks.erase({frame.to, reply->id}) == 1;
    LOCKSTEP_ASSERT(asked, "{} answers an ask twice, or one of an earlier term", process_.name());
    LOCKSTEP_ASSERT(has_room_ != reply->id || reply->status != node::Reply::Status::Overloaded,
                    "{} is overloaded below its limit", process_.name());
    LOCKSTEP_ASSERT(unconfirmed_ != reply->id || reply->change != events::ChangeStatus::NotAMember,
                    "{} denies a member without confirming that it leads", process_.name());
    if (too_early_ == reply->id && reply->status == node::Reply::Status::Later) too_early_.reset();
}

void NodeAudit::take(const node::Effects::Report& report) {
    if (std::holds_alternative<events::MembersChanged>(report.event)) follow_members(report.group);
    if (std::holds_alternative<events::TransferAborted>(report.event) ||
        std::holds_alternative<events::BecameLeader>(report.event))
        groups_[report.group].hands_over = false;
}

void NodeAudit::follow_members(std::uint32_t group) {
    const raft::Membership& members = replica(group).members();
    for (const raft::Member& member : members.members)
        scene_.addresses.emplace(member.id, member.address);
    const raft::Member* own = members.find(process_.id());
    const bool wrong = own != nullptr && own->address != node_.config().address;
    groups_[group].moved |= wrong;
    groups_[group].wrong_since = wrong ? process_.true_now() : sim::SimTime::never();
}

/// An ask can only wait for a commit or for a confirmation.
void NodeAudit::check_asks(std::uint32_t number) {
    Group& group = groups_[number];
    const raft::Replica& own = replica(number);
    const auto* leader = std::get_if<raft::Leader>(&own.role());
    const Term term = leader != nullptr ? own.term() : Term();
    if (std::exchange(group.term, term) != term) group.asks.clear();
    const bool works = leader != nullptr && (own.commit_index() < own.last_index() ||
                                             !leader->asked.empty() || leader->successor);
    LOCKSTEP_ASSERT(works || group.asks.empty(), "{} will never answer an ask of server {}",
                    process_.name(), group.asks.begin()->first.value);
}

void NodeAudit::check_address(std::uint32_t group) const {
    const sim::SimTime lately =
        process_.true_now() - scene_.settings.election_max - scene_.times.request * 4;
    const bool had_time = groups_[group].wrong_since < lately && !leaving_ &&
                          replica(group).members().since >= scene_.groups[group].known.since &&
                          scene_.serves_all(process_.id()) && scene_.weather.healthy_since(lately);
    LOCKSTEP_ASSERT(!had_time, "{} does not correct its address in group {}", process_.name(),
                    group);
}

/// The successor may need the vote of the node that leaves.
void NodeAudit::check_leave() {
    bool needed = !leaving_ || node_.open_calls() > 0;
    bool replaced = true;
    for (std::uint32_t number = 0; leaving_ && number < groups_.size(); ++number) {
        Group& group = groups_[number];
        const raft::Replica& own = replica(number);
        if (std::exchange(group.has_successor, false)) {
            LOCKSTEP_ASSERT(own.transfers() || !own.leads(),
                            "{} stops without handing group {} over", process_.name(), number);
            group.hands_over = own.transfers();
        }
        const bool follows = own.leader() && !own.leads();
        needed = needed || (group.hands_over && !follows);
        replaced = replaced && follows;
        const LocalTime next_attempt = process_.now() + node_.config().server.raft.heartbeat / 4;
        LOCKSTEP_ASSERT(node_.wake_at() <= next_attempt, "{} no longer looks for a successor",
                        process_.name());
    }
    LOCKSTEP_ASSERT(node_.has_left() ? !needed : needed || !replaced, "{} stops too {}",
                    process_.name(), needed ? "early" : "late");
}

/// Each step does all that it can, so a tick before its time has no effect.
void NodeAudit::check_early_tick() {
    const LocalTime now = process_.now();
    if (node_.wake_at() <= now) return;
    node::Effects effects;
    node_.tick({now}, effects);
    const bool idle = effects.frames.empty() && effects.answers.empty() && effects.writes.empty() &&
                      effects.reports.empty();
    LOCKSTEP_ASSERT(idle, "{} leaves work for a later step", process_.name());
}

}  // namespace lockstep::services::lockstepd
