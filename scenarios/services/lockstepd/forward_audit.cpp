#include "scenarios/services/lockstepd/forward_audit.hpp"

#include "core/base/assert.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace lockstep::services::lockstepd {

using events::ChangeKind;
using events::ChangeStatus;
using node::Ask;
using node::Reply;

namespace {

bool is_effect(Verb verb, const Reply& reply) {
    if (reply.status == Reply::Status::Changing) return reply.change == ChangeStatus::Begun;
    return reply.status == Reply::Status::Unrenewed ||
           (reply.status == Reply::Status::Done && (verb == Verb::Open || verb == Verb::Close));
}

}  // namespace

void ForwardAudit::opened(std::uint64_t key, const Call& call, LocalTime now) {
    Open& open = open_[key];
    open.shared |= ++open.calls > 1;
    open.verb = call.verb;
    open.change = call.change.kind;
    open.began = now;
    open.wait_until = std::max(open.wait_until, now + call.wait);
}

void ForwardAudit::closed(std::uint64_t key, const node::Response& response) {
    Open& call = open_.at(key);
    const bool denies =
        response.status == 503 && response.body.find("stopping") == std::string::npos;
    LOCKSTEP_ASSERT(!call.acted || call.shared || !denies,
                    "a call is told that nothing was done, although a leader has acted on it");
    if (--call.calls > 0) return;
    open_.erase(key);
    std::erase_if(sendings_, [key](const auto& item) { return item.second.key == key; });
}

bool ForwardAudit::is_followed(const Part& part, std::uint32_t group) const {
    const raft::Replica& replica = node_.server(group).replica();
    return part.leader && replica.leader() == part.leader && replica.term() == part.term;
}

/// An administrator should hear at once of a change that is done, impossible or hopeless.
bool ForwardAudit::ends_change(const Open& call, const Reply& reply, LocalTime now) const {
    if (reply.status != Reply::Status::Changing) return reply.status == Reply::Status::AddressTaken;
    const bool hopeless =
        reply.change == ChangeStatus::NoMajority ||
        (reply.change == ChangeStatus::Behind && call.change == ChangeKind::Transfer);
    return events::is_final(reply.change) ||
           (hopeless && now - call.began > config_.server.raft.election_max);
}

void ForwardAudit::received(const Reply& reply, LocalTime now) {
    const auto sending = sendings_.extract(reply.id);
    if (sending.empty()) return;
    const auto [key, group] = sending.mapped();
    Open& call = open_.at(key);
    Part& part = call.parts.at(group);
    const bool newest = reply.id == part.newest && is_followed(part, group);
    if (reply.status >= Reply::Status::Quiet) {
        part.over = newest && call.verb == Verb::Change && ends_change(call, reply, now);
        part.leader = {};
        call.heard = true;
        call.acted |= newest && is_effect(call.verb, reply);
    } else if (newest) {
        const bool overloaded = reply.status == Reply::Status::Overloaded;
        part.answered = true;
        call.yields = overloaded && !call.heard && !call.local && !call.shared &&
                      (call.verb == Verb::Acquire || call.verb == Verb::Show);
        part.earliest = part.latest =
            now + (overloaded ? config_.server.busy_for : config_.server.raft.heartbeat / 4);
    } else if (part.answered) {
        part.leader = {};
    }
}

void ForwardAudit::sent(NodeId leader, std::uint32_t group, const Ask& ask, LocalTime now) {
    const bool well_formed = (ask.kind != Ask::Kind::Join || group == 0) &&
                             (ask.kind != Ask::Kind::RenewSession || ask.order.session);
    LOCKSTEP_ASSERT(well_formed, "an ask of kind {} for group {} cannot succeed",
                    static_cast<int>(ask.kind), group);
    const auto found = open_.find(ask.order.key);
    if (found == open_.end()) return;
    Open& call = found->second;
    LOCKSTEP_ASSERT(!ask.order.waits || now < call.wait_until,
                    "an acquire would join a queue after its wait");
    Part& part = call.parts[group];
    const bool repeats = part.leader == leader && part.term == ask.term;
    LOCKSTEP_ASSERT(call.shared || (!part.over && (!repeats || now >= part.earliest)),
                    "the leader of group {} is asked again too early, or without need", group);
    const LocalTime lost = now + config_.server.raft.election_min;
    // The step of a reset may first send an ask, and then learn that it is lost.
    part = {leader, ask.term, ask.id, false, false, now == reset_at_ ? now : lost, lost};
    sendings_[ask.id] = {ask.order.key, group};
    check_reads(call.verb);
}

/// Only a few reads may ask at once, because their long answers would delay renewals.
void ForwardAudit::check_reads(Verb verb) const {
    if (verb != Verb::Show && verb != Verb::List) return;
    const auto asking = std::ranges::count_if(open_, [verb](const auto& item) {
        return item.second.verb == verb && !item.second.parts.empty();
    });
    const std::uint64_t most =
        std::clamp<std::uint64_t>(config_.calls_max / 64, 1, verb == Verb::List ? 2 : 32);
    LOCKSTEP_ASSERT(std::cmp_less_equal(asking, most), "{} reads ask the leader at once", asking);
}

void ForwardAudit::was_reset(NodeId peer, LocalTime now) {
    reset_at_ = now;
    for (auto& [key, call] : open_)
        for (auto& [group, part] : call.parts) {
            if (part.leader != peer) continue;
            part.earliest = now;
            part.latest = std::min(part.latest, now + config_.server.raft.heartbeat);
        }
}

void ForwardAudit::check_timer() {
    const LocalTime wake_at = node_.wake_at();
    bool leads = false;
    for (std::uint32_t group = 0; group < config_.groups; ++group)
        leads = leads || node_.server(group).replica().leads();
    for (auto& [key, call] : open_) {
        LOCKSTEP_ASSERT(!call.yields, "a new call does not yield to an overloaded leader");
        call.local |= leads;
        for (auto& [group, part] : call.parts) {
            if (!is_followed(part, group)) part.leader = {};
            // A removal is over when this server has committed it.
            if (!part.leader || call.shared || call.change == ChangeKind::Remove) continue;
            LOCKSTEP_ASSERT(wake_at <= part.latest,
                            "the leader of group {} is not asked again in time", group);
        }
    }
}

}  // namespace lockstep::services::lockstepd
