#include "core/node/releases.hpp"

#include "core/base/format.hpp"

#include <algorithm>

namespace lockstep::node {
namespace {

constexpr FencingToken own_level(4);  ///< travels in the place of a token

}  // namespace

void Releases::answer(NodeId peer) {
    mail_.push_back({peer, 0, Reply{.session = SessionId(upgraded_ ? 1 : 0), .token = own_level}});
    // Older releases do not ask. Our own question stays open, because its reply says more.
    if (const auto found = members_.find(peer); found != members_.end())
        found->second.runs = Runs::Current;
    decide();
}

void Releases::on_reply(NodeId peer, const Reply& reply) {
    const auto found = members_.find(peer);
    if (found == members_.end()) return;
    found->second.confirmed = reply.token >= own_level;
    found->second.runs = found->second.confirmed ? Runs::Current : Runs::Older;
    // A new member may never hear from one that is down.
    upgraded_ = upgraded_ || reply.session;
    decide();
}

void Releases::follow(const std::set<NodeId>& members, LocalTime now) {
    std::erase_if(members_, [&](const auto& item) { return !members.contains(item.first); });
    for (const NodeId member : members)
        if (members_.try_emplace(member, Member{now}).second) ask_at_ = now;
    decide();
}

void Releases::on_link_reset(NodeId peer, LocalTime now) {
    const auto found = members_.find(peer);
    if (found == members_.end()) return;
    found->second.confirmed = false;
    ask_at_ = std::min(ask_at_, now + config_.server.raft.heartbeat);
}

void Releases::tick(LocalTime now) {
    ask_at_ = LocalTime::never();
    for (const auto& [id, member] : members_) {
        if (member.confirmed) continue;
        mail_.push_back({id, 0, Ask{.kind = Ask::Kind::Position}});
        ask_at_ = now + config_.server.raft.election_min / 2;
    }
}

NodeId Releases::first_that(Runs runs) const {
    const auto found = std::ranges::find_if(
        members_, [runs](const auto& item) { return item.second.runs == runs; });
    return found == members_.end() ? NodeId() : found->first;
}

/// A new member does not know the others before its log names itself.
void Releases::decide() {
    if (first_that(Runs::Older))
        upgraded_ = false;
    else if (!first_that(Runs::Unknown) && members_.contains(config_.self))
        upgraded_ = true;
}

std::optional<Response> Releases::refuse(const Intent& intent, LocalTime now) const {
    if (upgraded_ || (!intent.is_extended() && intent.verb != Verb::Watch)) return std::nullopt;
    constexpr const char* needs =
        "values, watches and atLeastMs need release 0.4.0 or later on all members";
    if (const NodeId older = first_that(Runs::Older))
        return refusal(intent.verb, 501,
                       fmt::format("{}, but member {} runs an older one; upgrade it first", needs,
                                   older.value));
    const NodeId silent = first_that(Runs::Unknown);
    if (!silent || now < members_.at(silent).since + config_.server.raft.election_max * 2)
        return refusal(
            intent.verb, 503,
            "this server has not heard from all members yet; nothing was done; try again");
    return refusal(intent.verb, 501,
                   fmt::format("{}, but member {} does not answer; start it, or remove it", needs,
                               silent.value));
}

}  // namespace lockstep::node
