#include "scenarios/audit/election_audit.hpp"

#include "core/base/assert.hpp"

namespace lockstep::audit {

ElectionAudit::ElectionAudit(const raft::Replica& replica, const raft::Config& config,
                             LocalTime now)
    : replica_(replica), config_(config) {
    expected_.full_timeout = true;
    check_timer(now);
}

/// Only a new round of a leader shows that it is alive.
void ElectionAudit::expect(const auto& message, LocalTime now) {
    if constexpr (!requires { message.index; }) {
        const std::pair round(message.term, message.round);
        const NodeId leader = message.term == term_ ? replica_.leader() : NodeId();
        if constexpr (requires { message.take_over; }) expected_.takes_over = message.take_over;
        if (message.term < term_ || round <= newest_round_ || (leader && leader != expected_.from))
            return;
        newest_round_ = round;
        heard_at_ = now;
        expected_.follows = expected_.full_timeout = true;
    }
}

void ElectionAudit::expect(const raft::VoteRequest& request, LocalTime now) {
    const NodeId voted = replica_.stored().hard.vote;
    const bool led =
        replica_.leads() || (replica_.leader() && now - heard_at_ < config_.election_min);
    const bool free = request.term > term_ || (request.term == term_ && !request.pre &&
                                               (!voted || voted == expected_.from));
    const bool complete = std::pair(request.last_term, request.last_index) >=
                          std::pair(replica_.log().last_term(), replica_.last_index());
    const bool grants = (!led || request.transfer) && free && complete;
    expected_.vote = grants;
    expected_.pre = request.pre;
    expected_.same_timer = !grants;
    if (grants && request.pre) {
        expected_.same_timer = request.term <= pre_voted_;
        if (request.term > pre_voted_)
            expected_.gives_way = std::min(sync_ * 2, config_.election_min);
        pre_voted_ = std::max(pre_voted_, request.term);
    }
    expected_.full_timeout =
        grants && !request.pre && std::holds_alternative<raft::Follower>(replica_.role());
}

void ElectionAudit::expect(const raft::VoteReply& reply, LocalTime) {
    const auto* candidate = std::get_if<raft::Candidate>(&replica_.role());
    const bool asked =
        reply.pre ? std::holds_alternative<raft::PreCandidate>(replica_.role()) &&
                        reply.term == term_.next()
                  : candidate != nullptr && candidate->granted.size() > 0 && reply.term == term_;
    expected_.counts = asked && reply.granted && replica_.members().votes(expected_.from);
    expected_.same_timer = !expected_.counts;
}

void ElectionAudit::before(const server::Input& input, LocalTime now) {
    term_ = replica_.term();
    wake_at_ = replica_.wake_at();
    role_ = replica_.role().index();
    expected_ = {};
    expected_.same_timer = !replica_.leads();
    if (std::holds_alternative<server::Tick>(input) && now >= wake_at_ && !replica_.leads()) {
        expected_.full_timeout = expected_.timed_out = true;
        votes_.clear();
    }
    if (const auto* done = std::get_if<server::Persisted>(&input)) {
        durable_ = done->id;
        sync_ = now - std::exchange(syncs_since_, now);
    }
    if (const auto* received = std::get_if<server::PeerMessage>(&input)) {
        expected_.from = received->from;
        std::visit([&](const auto& message) { expect(message, now); }, received->message);
    }
}

void ElectionAudit::after(const server::Effects& effects, LocalTime now) {
    if (replica_.term() > term_) expected_.full_timeout = true;
    if (!std::holds_alternative<raft::Follower>(replica_.role()) &&
        !std::holds_alternative<raft::PreCandidate>(replica_.role()))
        for (const events::Event& event : effects.events)
            if (const auto* cast = std::get_if<events::VoteCast>(&event))
                expected_.full_timeout |= cast->term == term_;
    const bool took_over =
        expected_.takes_over && std::holds_alternative<raft::Candidate>(replica_.role());
    LOCKSTEP_ASSERT(!expected_.follows || took_over || replica_.leader() == expected_.from,
                    "the replica does not follow server {}", expected_.from.value);
    if (durable_ == written_) syncs_since_ = now;
    if (!effects.persist.empty()) written_ = effects.persist.back().id;
    check_vote(effects);
    check_count();
    if (expected_.timed_out) check_campaign(now);
    check_timer(now);
}

void ElectionAudit::check_vote(const server::Effects& effects) const {
    if (!expected_.vote) return;
    const bool grants = *expected_.vote;
    bool right = expected_.pre ? replica_.term() == term_
                               : !grants || replica_.stored().hard.vote == expected_.from;
    for (const raft::Send& send : effects.to_peers)
        if (const auto* reply = std::get_if<raft::VoteReply>(&send.message))
            right &= reply->granted == grants;
    LOCKSTEP_ASSERT(right, "the replica should {} its {} to server {}", grants ? "give" : "refuse",
                    expected_.pre ? "pre-vote" : "vote", expected_.from.value);
}

void ElectionAudit::check_count() {
    const bool new_role = replica_.role().index() != role_;
    if (expected_.counts) {
        votes_.insert(expected_.from);
        const std::size_t votes = votes_.size() + (replica_.members().votes(config_.self) ? 1 : 0);
        const std::size_t voters = replica_.members().voters().size();
        LOCKSTEP_ASSERT(new_role == (2 * votes > voters), "the replica {} with {} of {} votes",
                        new_role ? "wins" : "does not win", votes, voters);
    }
    if (new_role) votes_.clear();
}

/// A server campaigns until its removal is committed, because it may have the only log that can
/// win.
void ElectionAudit::check_campaign(LocalTime now) const {
    const raft::Membership& members = replica_.members();
    const bool member = members.find(config_.self) != nullptr;
    const bool votes = member ? members.votes(config_.self)
                              : members.since > replica_.commit_index() &&
                                    replica_.members_at(members.since.prev()).votes(config_.self);
    const bool campaigns = !std::holds_alternative<raft::Follower>(replica_.role());
    const bool disk_works = durable_ == written_ || now - syncs_since_ < config_.election_min;
    LOCKSTEP_ASSERT(campaigns ? votes || member : !votes || !disk_works,
                    "the replica {} in term {}", campaigns ? "campaigns" : "does not campaign",
                    term_.value);
}

void ElectionAudit::check_timer(LocalTime now) const {
    const Duration left = replica_.wake_at() - now;
    LOCKSTEP_ASSERT(left <= (replica_.leads() ? config_.heartbeat : config_.election_max),
                    "the replica sleeps for {} ns", left.ns);
    if (replica_.leads()) return;
    LOCKSTEP_ASSERT(expected_.gives_way.ns == 0 || left >= expected_.gives_way,
                    "the replica leaves server {} no time to store its vote", expected_.from.value);
    if (expected_.full_timeout)
        LOCKSTEP_ASSERT(left >= config_.election_min, "the replica would campaign after only {} ns",
                        left.ns);
    else if (expected_.same_timer)
        LOCKSTEP_ASSERT(replica_.wake_at() == wake_at_,
                        "the timer of term {} moves without a cause", term_.value);
}

}  // namespace lockstep::audit
