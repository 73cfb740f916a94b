// Opens, renews and closes the session. slots.cpp gets and gives back its locks.
#include "core/holder/session.hpp"

#include "core/base/assert.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::holder {

Ticket Session::acquire(Wish wish, LocalTime now) {
    LOCKSTEP_ASSERT(!close_until_, "the session was closed");
    last_ticket_ = last_ticket_.next();
    const LocalTime wait_end = wish.wait ? now + *wish.wait : LocalTime::never();
    Slot& slot = slots_[wish.lock];
    slot.requests.push_back({last_ticket_, std::move(wish), wait_end});
    return last_ticket_;
}

void Session::release(const std::string& lock, Ticket ticket, Effects& effects) {
    const auto is_it = [ticket](const auto& item) { return item.ticket == ticket; };
    std::erase_if(news_, is_it);
    const auto found = slots_.find(lock);
    if (found == slots_.end()) return;
    Slot& slot = found->second;
    if (slot.serves_first() && is_it(slot.requests.front()))
        end_first(slot, effects);
    else
        std::erase_if(slot.requests, is_it);
}

void Session::close(Duration limit, bool after_at_least, LocalTime now, Effects& effects) {
    hang_up_all(effects);
    may_leave_lock_ = has_doubts_ || std::ranges::any_of(slots_, [](const auto& item) {
                          return bool(item.second.token);
                      });
    slots_.clear();
    news_.clear();
    close_until_ = now + limit;
    after_at_least_ = after_at_least;
    begin_closing(now, effects);
}

void Session::hang_up_all(Effects& effects) {
    failover_.hang_up(line_, effects);
    for (auto& [lock, slot] : slots_) hang_up(slot, effects);
}

bool Session::is_failing() const {
    return failover_.has_tried_all(line_) || std::ranges::any_of(slots_, [this](const auto& item) {
               return failover_.has_tried_all(item.second.line);
           });
}

bool Session::is_giving_back(const std::string& lock) const {
    const auto found = slots_.find(lock);
    return found != slots_.end() && found->second.gives_back();
}

bool Session::has_requests() const {
    return std::ranges::any_of(slots_,
                               [](const auto& item) { return !item.second.requests.empty(); });
}

bool Session::any_is(State state) const {
    return std::ranges::any_of(slots_,
                               [state](const auto& item) { return item.second.state == state; });
}

// Steps

void Session::tick(LocalTime now, Effects& effects) {
    if (failover_.times_out(line_, now, effects)) on_own_answer({}, now, effects);
    for (auto& [lock, slot] : slots_) {
        if (failover_.times_out(slot.line, now, effects)) on_slot_answer(slot, {}, now, effects);
        follow_time(slot, now, effects);
    }
    std::erase_if(slots_, [](const auto& item) {
        return item.second.state == State::Free && item.second.requests.empty();
    });
    if (is_usable() && !has_requests() && (has_doubts_ || now >= own_call_due()))
        begin_closing(now, effects);
    make_slot_calls(now, effects);
    if (now >= own_call_allowed()) make_own_call(now, effects);
}

/// If many calls are due, those whose callers wait without a limit come last.
void Session::make_slot_calls(LocalTime now, Effects& effects) {
    std::size_t giving_back = calls_giving_back();
    for (const bool is_urgent : {true, false})
        for (auto& [lock, slot] : slots_) {
            if (now < failover_.room_at()) return;
            if (!may_call(slot, giving_back) || now < slot.call_due()) continue;
            if (is_urgent && !slot.gives_back() && !slot.requests.front().wish.wait) continue;
            call_for(lock, slot, now, effects);
            giving_back += slot.gives_back() ? 1 : 0;
        }
}

LocalTime Session::wake_at() const {
    LocalTime first = std::min(own_call_allowed(), line_.timeout());
    const std::size_t giving_back = calls_giving_back();
    for (const auto& [lock, slot] : slots_) {
        first = std::min({first, time_due(slot), slot.line.timeout()});
        if (may_call(slot, giving_back))
            first = std::min(first, std::max(slot.call_due(), failover_.room_at()));
    }
    return first;
}

void Session::on_answer(CallId id, const Answer& given, LocalTime now, Effects& effects) {
    const Answer& answer = failover_.vetted(given);
    if (failover_.claims(line_, id, answer, now, effects)) on_own_answer(answer, now, effects);
    for (auto& [lock, slot] : slots_)
        if (failover_.claims(slot.line, id, answer, now, effects))
            on_slot_answer(slot, answer, now, effects);
    tick(now, effects);
}

// The session's own calls

LocalTime Session::own_call_due() const {
    if (id_.empty()) return has_requests() ? line_.due() : LocalTime::never();
    // The session may live on in a lock's shard. Closing it must wait for that lock's holder.
    if (closing_) return any_is(State::Lost) ? LocalTime::never() : line_.due();
    if (line_.open) return LocalTime::never();
    // The grant of a late acquire blocks its lock until the next renewal.
    LocalTime due = renewed_ + (has_doubts_ ? terms().probe_interval() : terms().lease / 3);
    for (const auto& [lock, slot] : slots_) {
        if (slot.state == State::Refused) return line_.failures == 0 ? at_once : line_.next;
        // A waiting call does not show whether its server hangs.
        if (slot.state == State::Asking) due = std::min(due, renewed_ + terms().probe_interval());
        if (slot.state == State::Held)
            due = terms().one_lock ? slot.schedule.renew : std::min(due, slot.schedule.renew);
    }
    return std::max(due, line_.next);
}

/// A caller of close() is waiting, and has its own limit. A holder never backs off.
LocalTime Session::own_call_allowed() const {
    if (close_until_) return own_call_due();
    LocalTime limit = LocalTime::never();
    for (const auto& [lock, slot] : slots_)
        limit = std::min(limit, slot.state == State::Held ? at_once : slot.wait_end());
    return std::max({own_call_due(), failover_.resumes_at(true), line_.backoff_end(limit)});
}

void Session::make_own_call(LocalTime now, Effects& effects) {
    Call call{.verb = Call::Verb::RenewSession, .session = id_};
    if (id_.empty()) {
        // It has no key, because a late copy would then renew the session.
        call = {.verb = Call::Verb::OpenSession, .lease = terms().lease};
    } else if (closing_) {
        call.verb = Call::Verb::CloseSession;
        call.after_at_least = after_at_least_;
        if (close_until_ && failover_.has_tried_all(line_))
            call.patience = std::clamp(*close_until_ - now, terms().short_patience(),
                                       terms().answer_patience());
    } else if (any_is(State::Held)) {
        const auto& [lock, slot] = *slots_.begin();
        if (terms().one_lock) call = {.verb = Call::Verb::Renew, .lock = lock, .token = slot.token};
        call.patience = failover_.renewal_patience();
    } else if (failover_.has_tried_all(line_)) {
        // The session must outlast one more server that hangs.
        call.patience = std::max(terms().renewal_patience(), terms().probe_interval());
    }
    failover_.send(line_, std::move(call), now, effects);
}

void Session::on_own_answer(const Answer& answer, LocalTime now, Effects& effects) {
    const std::optional<Setback> setback = failover_.take(line_, answer, now, effects);
    if (setback) refuse_all(*setback, effects);
    if (closing_) return on_closing(answer, setback, now, effects);
    if (!id_.empty()) return on_renewal(answer, now, effects);
    if (answer.kind == Answer::Kind::No) refuse_all(Setback::Rejected, effects);
    if (answer.kind != Answer::Kind::Yes) return;
    id_ = answer.session;
    renewed_ = line_.sent;
}

void Session::on_renewal(const Answer& answer, LocalTime now, Effects& effects) {
    const Call& call = line_.call;
    line_.next = line_.sent + terms().renewal_gap();
    if (answer.kind == Answer::Kind::No) {
        if (++stale_sessions_ % most_stale == 0) refuse_all(Setback::TooSlow, effects);
        return begin_closing(now, effects);
    }
    if (answer.kind != Answer::Kind::Yes) return on_failed_renewal(answer, now, effects);
    stale_sessions_ = 0;
    renewed_ = line_.sent;
    const Schedule schedule = schedule_in(answer, line_.sent, now);
    for (const auto& [lock, token] : answer.locks) slots_.try_emplace(lock);
    for (auto& [lock, slot] : slots_) {
        const auto listed = answer.locks.find(lock);
        if (call.id > slot.known_after)
            on_listing(slot, listed == answer.locks.end() ? call.token : listed->second, schedule,
                       now, effects);
        // This server works. A call that still waits at another one follows.
        if (call.server == failover_.server() && slot.line.call.server != call.server)
            hang_up(slot, effects);
    }
}

void Session::on_failed_renewal(const Answer& answer, LocalTime now, Effects& effects) {
    if (!terms().one_lock || !any_is(State::Asking)) return;
    const Line& wait = slots_.begin()->second.line;
    if (!wait.open || wait.call.wait.ns == 0 || wait.call.server != line_.call.server) return;
    if (answer.kind == Answer::Kind::Silence) effects.notices.push_back(Notice::ServerHangs);
    // This wait would lose its place at another server, so one failure is not enough.
    if (line_.failures == 1 ||
        now - line_.trying_since < std::min(terms().answer_patience(), seconds(2)))
        failover_.return_to(wait.call.server);
}

/// Requests without a grant begin again in the next session.
void Session::begin_closing(LocalTime now, Effects& effects) {
    hang_up_all(effects);
    line_ = {};
    closing_ = !id_.empty();
    for (auto& [lock, slot] : slots_) {
        if (slot.state == State::Held) lose(slot, Setback::RenewalRefused, now);
        if (slot.state == State::Asking || slot.state == State::Refused)
            enter(slot, State::Free, effects);
    }
}

void Session::on_closing(const Answer& answer, std::optional<Setback> setback, LocalTime now,
                         Effects& effects) {
    // An empty session harms nobody, and ends by itself.
    const bool gives_up =
        setback == Setback::ClusterChanged ||
        (close_until_ && (!may_leave_lock_ || (is_failing() && now >= *close_until_)));
    // 409 is the answer to a repeat, too.
    if (!answer.decides() && !gives_up) return;
    may_leave_lock_ = may_leave_lock_ && !answer.decides();
    failover_.hang_up(line_, effects);
    id_.clear();
    closing_ = has_doubts_ = false;
    for (auto& [lock, slot] : slots_) slot = {.requests = std::move(slot.requests)};
}

/// Grants stay until their deadlines.
void Session::refuse_all(Setback setback, Effects& effects) {
    for (auto& [lock, slot] : slots_) {
        while (slot.state < State::Held && !slot.requests.empty()) refuse(slot, setback, effects);
        // Those who wait for a holder of this client would meet the other cluster, too.
        while (setback == Setback::ClusterChanged && slot.requests.size() > 1) {
            news_.push_back({News::Kind::Refused, slot.requests.back().ticket, setback});
            slot.requests.pop_back();
        }
    }
}

}  // namespace lockstep::holder
