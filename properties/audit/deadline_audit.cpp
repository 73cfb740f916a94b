#include "properties/audit/deadline_audit.hpp"

#include "core/base/in_seconds.hpp"
#include "properties/audit/audit_violation.hpp"

#include <algorithm>
#include <variant>

namespace lockstep::kinds {
const ViolationKind deadline_within_lease{
    Audit1,
    "deadline-within-lease",
    {.looks_like = "a client that counts its lease from too late a sending, or leaves out its "
                   "drift or margin",
     .harm = harms::two_holders,
     .is_early_warning = true}};
const ViolationKind deadline_without_renewal{
    Audit1,
    "deadline-without-renewal",
    {.looks_like = "a client that takes the answer to another request for a renewal",
     .harm = harms::two_holders,
     .is_early_warning = true,
     .rule = properties::Rule::OnlyRenewalsRenew}};
const ViolationKind deadline_within_hold{
    Audit1,
    "deadline-within-hold",
    {.looks_like = "a client that counts the limit on holds from too late, or not at all",
     .harm = harms::two_holders,
     .is_early_warning = true}};
}  // namespace lockstep::kinds

namespace lockstep::audit {

void DeadlineAudit::before(const client::Client& client, const wire::Reply& reply) {
    if (const auto* opened = std::get_if<wire::OpenReply>(&reply)) {
        if (opened->status != events::AnswerStatus::Ok) return;
        const LocalTime sent = first_sent({.nonce = opened->nonce, .number = opened->sending});
        if (!client.session()) {
            session_ = opened->session;
            ttl_ = opened->ttl;
            hold_max_ = opened->hold_max == Duration::max() ? Duration() : opened->hold_max;
            lease_start_ = last_answered_ = sent;
            requests_.clear();
        } else if (opened->session == session_) {  // a repeated Open request renews, too
            lease_start_ = std::max(lease_start_, sent);
        }
    } else if (const auto* renewed = std::get_if<wire::KeepAliveReply>(&reply)) {
        if (renewed->status != events::AnswerStatus::Ok || renewed->session != session_) return;
        const LocalTime sent = first_sent({.session = session_, .number = renewed->sending});
        lease_start_ = std::max(lease_start_, sent);
        for (const RequestSeq seq : renewed->waits)
            if (LocalTime* start = hold_starts_.find(seq)) *start = std::max(*start, sent);
    } else if (const auto* answer = std::get_if<wire::RequestReply>(&reply)) {
        if (answer->session != session_ || answer->status == events::AnswerStatus::SessionOver)
            return;
        if (const LocalTime* sent = requests_.find({answer->seq, answer->operation}))
            last_answered_ = std::max(last_answered_, *sent);
    }
}

void DeadlineAudit::after(const client::Client& client, const client::Effects& effects,
                          LocalTime now) {
    for (const client::SendRequest& send : effects.send) note(send.request, now);
    if (!session_ || client.session() != session_) {
        hold_starts_.clear();
        holds_.clear();
        return;
    }
    if (!is_safe(client.deadline(), lease_start_, ttl_)) {
        const LocalTime start = std::max(lease_start_, last_answered_);
        LOCKSTEP_DEMAND(
            kinds::deadline_within_lease, is_safe(client.deadline(), start, ttl_),
            "it sets the deadline of session {} to {} after it first sent its last "
            "answered request; a lease of {}, less drift and margin, does not last so long",
            cite(session_), span_in_seconds(client.deadline() - start), span_in_seconds(ttl_));
        LOCKSTEP_DEMAND_RULE(kinds::deadline_without_renewal, false,
                             "it counts the lease of session {} from a request that is no renewal",
                             cite(session_));
    }
    if (hold_max_.ns == 0) return;
    for (const events::Event& event : effects.events) {
        if (const auto* grant = std::get_if<events::GrantTold>(&event))
            if (const LocalTime* start = hold_starts_.find(grant->seq))
                holds_[grant->lock] = {grant->token, *start};
        if (const auto* done = std::get_if<events::AcquireReturned>(&event))
            hold_starts_.erase(done->seq);
    }
    check_holds(client);
}

void DeadlineAudit::note(const wire::Request& request, LocalTime now) {
    if (const auto* open = std::get_if<wire::Open>(&request)) {
        sendings_[sent_++ % sendings_.size()] = {open->nonce, {}, open->sending, now};
    } else if (const auto* renewal = std::get_if<wire::KeepAlive>(&request)) {
        sendings_[sent_++ % sendings_.size()] = {{}, renewal->session, renewal->sending, now};
    } else if (const auto* acquire = std::get_if<wire::Acquire>(&request)) {
        if (hold_max_.ns > 0 && !hold_starts_.contains(acquire->seq))
            hold_starts_[acquire->seq] = now;
        note_first(acquire->session, {acquire->seq, events::Operation::Acquire}, now);
    } else if (const auto* release = std::get_if<wire::Release>(&request)) {
        note_first(release->session, {release->seq, events::Operation::Release}, now);
    } else if (const auto* cancel = std::get_if<wire::Cancel>(&request)) {
        note_first(cancel->session, {cancel->seq, events::Operation::Cancel}, now);
    }
}

/// An answer may belong to the first copy of its request.
void DeadlineAudit::note_first(SessionId session, Request request, LocalTime now) {
    constexpr std::size_t requests_kept = 256;
    if (session != session_ || requests_.contains(request)) return;
    requests_[request] = now;
    if (requests_.size() > requests_kept) requests_.erase(Request(requests_.begin()->first));
}

/// If the client has sent the same request twice, the answer may belong to the first copy. A
/// request that has left the ring buffer was sent no later than the oldest one there.
LocalTime DeadlineAudit::first_sent(const Sending& answered) const {
    const std::size_t oldest = sent_ - std::min(sent_, sendings_.size());
    for (std::size_t place = oldest; place < sent_; ++place) {
        const Sending& sending = sendings_[place % sendings_.size()];
        if (sending.number == answered.number && sending.nonce == answered.nonce &&
            sending.session == answered.session)
            return sending.at;
    }
    return sendings_[oldest % sendings_.size()].at;
}

void DeadlineAudit::check_holds(const client::Client& client) {
    holds_.erase_if([&](const auto& item) { return !client.holds(item.first, item.second.token); });
    for (const auto& [lock, hold] : holds_)
        LOCKSTEP_DEMAND(kinds::deadline_within_hold,
                        is_safe(client.hold_deadline(lock, hold.token), hold.start, hold_max_),
                        "it plans to rely on token {} for longer than the limit of {} on holds "
                        "allows",
                        cite(hold.token), span_in_seconds(hold_max_));
}

/// Uses none of the core's arithmetic, because an error there would cancel out.
bool DeadlineAudit::is_safe(LocalTime deadline, LocalTime start, Duration span) const {
    constexpr Duration rounding = microseconds(1);
    const auto used = static_cast<__int128>(deadline.ns) - start.ns + margin_.ns - rounding.ns;
    return used * million <= static_cast<__int128>(span.ns) * (million - drift_bound_.value);
}

}  // namespace lockstep::audit
