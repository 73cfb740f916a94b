// Keeps the lock, and gives it back. asking.cpp gets it.
#include "core/holder/holder.hpp"

#include "core/base/assert.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::holder {

Holder::Holder(Terms terms, LocalTime now)
    : terms_(std::move(terms)),
      next_call_(now),
      began_(now),
      wait_end_(terms_.wait ? now + *terms_.wait : LocalTime::never()) {
    LOCKSTEP_ASSERT(terms_.servers > 0, "a holder needs a server");
}

/// A server gives up on its leader after 4 s.
Duration Holder::answer_patience() const {
    return std::min(terms_.timeout, seconds(5));
}

/// Short enough to get past two servers that hang.
Duration Holder::renewal_patience() const {
    return std::clamp(terms_.lease / 6, milliseconds(250), seconds(5));
}

Duration Holder::short_patience() const {
    return std::min({renewal_patience(), answer_patience(), seconds(2)});
}

void Holder::tick(LocalTime now, Effects& effects) {
    if (phase_ == Phase::Asking) ask(now, effects);
    if (phase_ == Phase::Holding) hold(now, effects);
    if (phase_ == Phase::Stopping && now >= next_call_) {
        next_call_ = LocalTime::never();
        effects.notices.push_back(Notice::KillJob);
    }
    if (phase_ == Phase::Keeping && now >= keep_until_) begin_closing(now, terms_.timeout);
    if (phase_ == Phase::Closing && !call_ && now >= next_call_) {
        const Duration patience = failures_ < terms_.servers ? short_patience() : answer_patience();
        call_ =
            send({.id = {}, .verb = Call::Verb::CloseSession, .patience = patience}, now, effects);
    }
}

LocalTime Holder::wake_at() const {
    const LocalTime call = call_ ? LocalTime::never() : next_call_;
    switch (phase_) {
        case Phase::Asking:
            return probes() ? std::min(call, next_probe_) : call;
        case Phase::Holding:
            return std::min(call, schedule_.terminate);
        case Phase::Keeping:
            return keep_until_;
        case Phase::Done:
            return LocalTime::never();
        default:
            return call;
    }
}

void Holder::on_answer(CallId id, const Answer& answer, LocalTime now, Effects& effects) {
    using Kind = Answer::Kind;
    const bool is_probe = probe_ && probe_->call.id == id;
    std::optional<Pending>& open = is_probe ? probe_ : call_;
    if (!open || open->call.id != id) return;
    const Pending asked = std::move(*open);
    open.reset();
    if (answer.kind == Kind::Unknown || answer.kind == Kind::Silence)
        note_unanswered(asked.call.verb);
    has_reached_ = has_reached_ || answer.kind <= Kind::Unknown;
    if (is_probe)
        on_probe(asked.sent, answer, now, effects);
    else if (phase_ == Phase::Asking)
        on_asked(asked, answer, now, effects);
    else if (phase_ == Phase::Holding)
        on_renewal(asked.sent, answer, now, effects);
    else
        on_closed(asked.sent, answer, now);
    tick(now, effects);
}

// While the job runs

void Holder::hold(LocalTime now, Effects& effects) {
    if (now >= schedule_.terminate) {
        hang_up(call_, effects);
        phase_ = Phase::Stopping;
        setback_ = Setback::RenewalTimedOut;
        next_call_ = schedule_.kill;
    } else if (!call_ && now >= next_call_) {
        // Unlike a renewal of the session, this needs only one shard, and fails without the grant.
        const Duration patience = std::min(renewal_patience(), schedule_.terminate - now);
        call_ = send({.id = {}, .verb = Call::Verb::Renew, .patience = patience, .token = token_},
                     now, effects);
    }
}

void Holder::on_renewal(LocalTime sent, const Answer& answer, LocalTime now, Effects& effects) {
    if (answer.kind == Answer::Kind::No) {
        // Another client may already hold the lock, so the job gets no grace.
        token_ = {};
        phase_ = Phase::Stopping;
        setback_ = Setback::RenewalRefused;
        next_call_ = keep_until_ = now;
        return;
    }
    next_call_ = sent + std::min(terms_.lease / 40, milliseconds(200));
    if (answer.kind != Answer::Kind::Yes) return next_server();
    const Schedule longer = schedule_in(answer, sent, now);
    // After SIGTERM, no renewal saves the job.
    if (now >= schedule_.terminate || longer.end <= schedule_.end) return;
    schedule_ = longer;
    next_call_ = std::max(next_call_, schedule_.renew);
    effects.notices.push_back(Notice::Extended);
}

/// The lease counts from our sending. Whatever the answer says, it began before the answer came.
Schedule Holder::schedule_in(const Answer& answer, LocalTime sent, LocalTime now) const {
    const Duration valid_for = std::min(answer.valid_for, now - sent + terms_.session_lease());
    return schedule_until(sent + shrink(valid_for, terms_.drift_bound), terms_.lease, terms_.grace);
}

// The end

void Holder::on_job_end(LocalTime now, Effects& effects) {
    LOCKSTEP_ASSERT(phase_ == Phase::Holding || phase_ == Phase::Stopping, "phase={}",
                    static_cast<int>(phase_));
    hang_up(call_, effects);
    if (now < keep_until_) {
        phase_ = Phase::Keeping;  // the lease alone would begin again with each election
        return;
    }
    // Once the lease is over, only a late call could take the lock again.
    begin_closing(
        now, acquire_in_doubt_ ? terms_.timeout : std::min(terms_.timeout, schedule_.end - now));
    tick(now, effects);
}

void Holder::on_interrupt(LocalTime now, Effects& effects) {
    if (phase_ > Phase::Stopping) return;
    give_up(Setback::Interrupted, now, effects);
    tick(now, effects);
}

void Holder::give_up(Setback setback, LocalTime now, Effects& effects) {
    setback_ = setback;
    hang_up(call_, effects);
    hang_up(probe_, effects);
    // Whoever sends a signal does not want to wait for long.
    begin_closing(now, setback == Setback::Interrupted ? std::min(terms_.timeout, seconds(3))
                                                       : terms_.timeout);
}

void Holder::begin_closing(LocalTime now, Duration limit) {
    phase_ = session_.empty() ? Phase::Done : Phase::Closing;
    failures_ = 0;
    next_call_ = now;
    close_until_ = now + limit;
}

void Holder::on_closed(LocalTime sent, const Answer& answer, LocalTime now) {
    // 409 is the answer to a repeat, too.
    const bool closed = answer.kind == Answer::Kind::Yes || answer.kind == Answer::Kind::No;
    // An empty session harms nobody, and ends by itself.
    if (closed || (!token_ && !acquire_in_doubt_)) {
        phase_ = Phase::Done;
    } else if (++failures_ >= terms_.servers && now >= close_until_) {
        phase_ = Phase::Done;
        may_leave_lock_ = true;
    } else {
        next_server();
        next_call_ = sent + milliseconds(100);
    }
}

// Calls

Holder::Pending Holder::send(Call call, LocalTime now, Effects& effects) {
    call.id = last_call_ = last_call_.next();
    call.server = server_;
    call.session = session_;
    effects.calls.push_back(call);
    return {std::move(call), now};
}

void Holder::hang_up(std::optional<Pending>& pending, Effects& effects) {
    if (!pending) return;
    note_unanswered(pending->call.verb);
    effects.hang_ups.push_back(pending->call.id);
    pending.reset();
}

void Holder::note_unanswered(Call::Verb verb) {
    acquire_in_doubt_ = acquire_in_doubt_ || verb == Call::Verb::Acquire;
}

}  // namespace lockstep::holder
