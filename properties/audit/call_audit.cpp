#include "properties/audit/call_audit.hpp"

#include "core/wire/codec.hpp"
#include "properties/audit/audit_violation.hpp"

namespace lockstep::kinds {
const ViolationKind application_knows_its_locks{
    Audit1,
    "application-knows-its-locks",
    {.looks_like = "a client that does not keep its application's view of its session and locks "
                   "up to date",
     .harm = harms::confused}};
const ViolationKind one_result_for_each_call{
    Audit1,
    "one-result-for-each-call",
    {.looks_like = "a client that does not give each request one number and one result",
     .harm = harms::confused}};
const ViolationKind client_wakes_by_deadline{
    Audit1,
    "client-wakes-by-deadline",
    {.looks_like = "a client that sets no timer for its deadline", .harm = harms::confused}};
const ViolationKind result_is_the_answer{
    Audit1,
    "result-is-the-answer",
    {.looks_like = "a client that misreads or drops an answer of the service",
     .harm = harms::confused}};
}  // namespace lockstep::kinds

namespace lockstep::audit {

using events::AcquireOutcome;
using events::AnswerStatus;
using events::Operation;

void CallAudit::after(const client::Effects& effects, const wire::Reply* reply, LocalTime now) {
    const auto* answer = std::get_if<wire::RequestReply>(reply);
    if (answer != nullptr && answer->session != session_) answer = nullptr;
    for (const events::Event& event : effects.events) take(event);
    for (const client::Notice& notice : effects.notices) take(notice, answer);
    const bool suspends = properties::core_design().has_suspended_holds();
    // While its session is suspended, a client must not report a grant.
    if (answer != nullptr &&
        !(suspends && now >= client_.deadline() && answer->status == AnswerStatus::Granted))
        check_heeded(*answer);
    if (answer != nullptr && answer->status == AnswerStatus::Queued &&
        acquires_.contains(answer->seq))
        queued_.insert(answer->seq);
    LOCKSTEP_DEMAND(kinds::application_knows_its_locks, session_ == client_.session(),
                    "the client has session {}, but its application knows of {}",
                    cite(client_.session()), cite(session_));
    LOCKSTEP_DEMAND(kinds::one_result_for_each_call,
                    session_ || (acquires_.empty() && releases_.empty()),
                    "{} calls never get a result", acquires_.size() + releases_.size());
    // A client that suspends its holds need not wake at its deadline: may_act() reads the clock.
    LocalTime due = suspends ? LocalTime::never() : client_.deadline();
    for (const auto& [lock, token] : held_) {
        LOCKSTEP_DEMAND(kinds::application_knows_its_locks, client_.holds(lock, token),
                        "the application does not learn that it lost token {}", cite(token));
        LOCKSTEP_DEMAND(kinds::application_knows_its_locks, !client_.holds(lock, token.prev()),
                        "the client confirms a token before {}", cite(token));
        due = std::min(due, client_.hold_deadline(lock, token));
    }
    LOCKSTEP_DEMAND(kinds::client_wakes_by_deadline, client_.wake_at() <= due,
                    "the client sleeps past a deadline of session {}", cite(session_));
}

void CallAudit::take(const events::Event& event) {
    if (const auto* acquire = std::get_if<events::AcquireCalled>(&event)) {
        const bool is_new = acquires_.emplace(acquire->seq, acquire->lock).second;
        LOCKSTEP_DEMAND(kinds::one_result_for_each_call, is_new, "two acquires have number {}",
                        cite(acquire->seq));
    } else if (const auto* release = std::get_if<events::ReleaseCalled>(&event)) {
        releases_.emplace(release->lock, release->token);
        held_.erase(release->lock);
        LOCKSTEP_DEMAND(kinds::application_knows_its_locks,
                        !client_.holds(release->lock, release->token),
                        "the client keeps the released token {}", cite(release->token));
    } else if (std::holds_alternative<events::CloseCalled>(event)) {
        session_ = SessionId();
        held_.clear();
    }
}

void CallAudit::take(const client::Notice& notice, const wire::RequestReply* answer) {
    if (const auto* acquired = std::get_if<client::AcquireDone>(&notice)) {
        LOCKSTEP_DEMAND(kinds::one_result_for_each_call, acquires_.erase(acquired->seq) == 1,
                        "acquire {} gets a second result", cite(acquired->seq));
        queued_.erase(acquired->seq);
        if (acquired->outcome == AcquireOutcome::Granted)
            LOCKSTEP_DEMAND(
                kinds::application_knows_its_locks,
                held_.emplace(acquired->lock, acquired->token).first->second == acquired->token,
                "the application gets lock {}, which it still holds", acquired->lock.value);
        const bool by_time = acquired->outcome == AcquireOutcome::TimedOut ||
                             acquired->outcome == AcquireOutcome::SessionOver;
        if (answer != nullptr && !by_time)
            LOCKSTEP_DEMAND(
                kinds::result_is_the_answer,
                events::to_string(acquired->outcome) == events::to_string(answer->status),
                "the service says {}, and the application learns {}",
                events::to_string(answer->status), events::to_string(acquired->outcome));
    } else if (const auto* released = std::get_if<client::ReleaseDone>(&notice)) {
        const auto call = releases_.find({released->lock, released->token});
        LOCKSTEP_DEMAND(kinds::one_result_for_each_call, call != releases_.end(),
                        "release {} gets a second result", cite(released->seq));
        releases_.erase(call);
    } else if (const auto* lost = std::get_if<client::Lost>(&notice)) {
        const bool ends = held_.erase(lost->lock) == 1 &&
                          client_.hold_deadline(lost->lock, lost->token) == LocalTime::never();
        LOCKSTEP_DEMAND(kinds::application_knows_its_locks, ends,
                        "the application loses token {} twice, or the client keeps it",
                        cite(lost->token));
    } else if (const auto* ready = std::get_if<client::SessionReady>(&notice)) {
        LOCKSTEP_DEMAND(kinds::application_knows_its_locks, !session_ && !client_.opening(),
                        "session {} is not the only one", cite(ready->session));
        session_ = ready->session;
    } else {
        session_ = SessionId();
    }
}

void CallAudit::check_heeded(const wire::RequestReply& answer) const {
    if (answer.operation == Operation::Close || answer.status == AnswerStatus::Queued) return;
    // Only a service that has lost data calls an open request stale, or mixes up its answers.
    if (answer.operation == Operation::Acquire &&
        (answer.status == AnswerStatus::Ok || answer.status == AnswerStatus::NotHeld ||
         answer.status == AnswerStatus::Cancelled))
        return;
    if (answer.status == AnswerStatus::Stale && !queued_.contains(answer.seq)) return;
    const auto call = acquires_.find(answer.seq);
    const bool heeded = answer.status == AnswerStatus::SessionOver
                            ? !session_
                            : answer.operation != Operation::Acquire || call == acquires_.end() ||
                                  call->second != answer.lock;
    LOCKSTEP_DEMAND(kinds::result_is_the_answer, heeded, "the application does not learn of: {}",
                    wire::to_string(wire::Reply(answer)));
}

}  // namespace lockstep::audit
