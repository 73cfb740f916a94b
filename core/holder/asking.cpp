// Gets the lock: opens a session, acquires in it, and keeps the session alive during the wait.
#include "core/holder/holder.hpp"

#include <algorithm>
#include <string>
#include <utility>

namespace lockstep::holder {
namespace {

/// After so many grants or sessions that were over too soon, the lease is too short.
constexpr std::size_t most_stale = 5;
constexpr Duration between_rounds = milliseconds(200);

}  // namespace

bool Holder::probes() const {
    return next_verb_ == Call::Verb::Acquire && !probe_;
}

Duration Holder::probe_interval() const {
    return std::min(terms_.lease / 3, seconds(3));
}

void Holder::ask(LocalTime now, Effects& effects) {
    if (!call_ && now >= next_call_) {
        Call call{.id = {}, .verb = next_verb_, .patience = answer_patience()};
        // It has no key, because a late copy would then renew the session.
        if (call.verb == Call::Verb::OpenSession) call.lease = terms_.session_lease();
        if (call.verb == Call::Verb::Acquire) {
            if (now < wait_end_)
                call.wait =
                    wait_end_ < now + terms_.longest_wait ? wait_end_ - now : terms_.longest_wait;
            call.patience += call.wait;
            // With one key for all attempts, a lost answer does not make us wait for our own grant.
            call.key = terms_.key + "-" + std::to_string(sessions_);
        }
        call_ = send(std::move(call), now, effects);
    }
    if (probes() && now >= next_probe_)
        probe_ = send({.id = {}, .verb = Call::Verb::RenewSession, .patience = short_patience()},
                      now, effects);
}

void Holder::on_asked(const Pending& asked, const Answer& answer, LocalTime now, Effects& effects) {
    using Kind = Answer::Kind;
    using Verb = Call::Verb;
    const Verb verb = asked.call.verb;
    const Duration wait = asked.call.wait;
    const bool yes = answer.kind == Kind::Yes;
    next_call_ = now;
    if (answer.kind == Kind::WaitTooLong && wait.ns > 0) {
        terms_.longest_wait = wait / 2 < milliseconds(100) ? Duration{} : wait / 2;
        return;
    }
    if (!yes && (answer.kind != Kind::No || verb == Verb::OpenSession))
        return on_failure(asked.sent, answer.kind, now, effects);
    failures_ = bad_certificates_ = 0;
    if (verb == Verb::Acquire) has_warned_ = false;

    if (verb == Verb::OpenSession) {
        session_ = answer.session;
        ++sessions_;
        next_verb_ = Verb::Acquire;
        next_probe_ = asked.sent + probe_interval();
    } else if (verb == Verb::CloseSession) {
        session_.clear();
        token_ = {};
        acquire_in_doubt_ = false;
        next_verb_ = Verb::OpenSession;
    } else if (verb == Verb::Acquire && yes) {
        on_grant(asked.sent, answer, now, effects);
    } else if (verb == Verb::Acquire) {
        // Either the lock is held, or the session is over. A renewal of the session tells which.
        hang_up(probe_, effects);
        token_ = {};
        refused_at_ = now;
        next_verb_ = Verb::RenewSession;
    } else if (!yes) {
        on_session_over(now, effects);
    } else if (refused_at_ >= wait_end_ && !answer.token) {
        give_up(Setback::Busy, now, effects);
    } else {
        stale_sessions_ = 0;
        next_verb_ = Verb::Acquire;
        next_call_ = std::min(refused_at_ + between_rounds, std::max(wait_end_, now));
        next_probe_ = asked.sent + probe_interval();
    }
}

void Holder::on_grant(LocalTime sent, const Answer& answer, LocalTime now, Effects& effects) {
    token_ = answer.token;
    schedule_ = schedule_in(answer, sent, now);
    if (schedule_.end - now < terms_.session_lease() * 3 / 5) {
        // After a pause or a slow answer, the lock may have moved on. The same key gets a full
        // lease if the grant still stands.
        if (++stale_grants_ >= most_stale) give_up(Setback::TooSlow, now, effects);
        return;
    }
    hang_up(call_, effects);
    hang_up(probe_, effects);
    phase_ = Phase::Holding;
    next_call_ = schedule_.renew;
    keep_until_ = now + terms_.at_least;
    effects.notices.push_back(Notice::StartJob);
}

/// The session may live on in the lock's shard, so it is closed before the next one is opened.
void Holder::on_session_over(LocalTime now, Effects& effects) {
    if (++stale_sessions_ >= most_stale) return give_up(Setback::TooSlow, now, effects);
    hang_up(call_, effects);
    probes_fail_since_.reset();
    next_verb_ = Call::Verb::CloseSession;
    next_call_ = now;
}

void Holder::on_probe(LocalTime sent, const Answer& answer, LocalTime now, Effects& effects) {
    if (answer.kind == Answer::Kind::No) return on_session_over(now, effects);
    if (answer.kind == Answer::Kind::Yes) {
        stale_sessions_ = 0;
        probes_fail_since_.reset();
        next_probe_ = sent + probe_interval();
        if (answer.token) return on_listed(sent, answer, now, effects);
        if (call_ && call_->call.wait.ns > 0 && !std::exchange(has_announced_, true))
            effects.notices.push_back(Notice::Queued);
        return;
    }
    next_probe_ = sent + std::min(probe_interval(), milliseconds(500));
    // A waiter that hangs up loses its place, so one failure is not enough.
    if (!probes_fail_since_) {
        probes_fail_since_ = sent;
    } else if (call_ && now - *probes_fail_since_ >= std::min(answer_patience(), seconds(2))) {
        const LocalTime asked = call_->sent;
        hang_up(call_, effects);
        effects.notices.push_back(Notice::ServerHangs);
        on_failure(asked, Answer::Kind::Silence, now, effects);
    }
}

/// The acquire's answer may be lost, and our renewals would then keep the lock for nobody. So a
/// renewal that lists the grant counts as that answer. The first one does not, because its lease
/// may have begun before the grant.
void Holder::on_listed(LocalTime sent, const Answer& answer, LocalTime now, Effects& effects) {
    if (std::exchange(token_, answer.token) == answer.token)
        return on_grant(sent, answer, now, effects);
    next_probe_ = now;
}

void Holder::on_failure(LocalTime sent, Answer::Kind kind, LocalTime now, Effects& effects) {
    using Kind = Answer::Kind;
    bad_certificates_ = kind == Kind::BadCertificate ? bad_certificates_ + 1 : 0;
    if (kind == Kind::No || kind >= Kind::WaitTooLong || bad_certificates_ >= terms_.servers)
        return give_up(Setback::Rejected, now, effects);
    next_server();
    hang_up(probe_, effects);
    probes_fail_since_.reset();
    const bool ends_round = ++failures_ % terms_.servers == 0;
    next_call_ = ends_round ? sent + between_rounds : now;
    if (failures_ < terms_.servers || now < began_ + terms_.timeout) return;
    // A wrong address should fail soon. A waiter outlasts an outage.
    if (!has_reached_ || now >= wait_end_) return give_up(Setback::Unavailable, now, effects);
    if (!std::exchange(has_warned_, true)) effects.notices.push_back(Notice::StillTrying);
}

}  // namespace lockstep::holder
