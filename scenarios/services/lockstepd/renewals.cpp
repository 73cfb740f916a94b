// The leases of HttpClient: renewals, the shared session, and deadlines.
#include "core/base/format.hpp"
#include "scenarios/services/lockstepd/http_client.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

namespace lockstep::services::lockstepd {

/// A session needs all shards. If it does not open, the next lock gets a lease of its own.
void HttpClient::open_session() {
    Call call{Verb::Open, {}, name_, {}, {}, scene_.times.lease};
    call.key = fmt::format("{}-{}", key_prefix_, ++openings_);
    call.ask = scene_.claims.new_ask(process_.id(), call);
    for (int attempt = 0; attempt < 2 && session_.empty(); ++attempt) {
        const Answer answer = caller_.call(call, patience_for(call, attempt == 0));
        if (!answer.ok()) continue;
        session_ = answer.session;
        renew_session_at_ = next_renewal(deadline_of(answer));
        to_renew_.notify_all();
    }
}

void HttpClient::end_session() {
    if (!session_.empty()) caller_.post({Verb::Close, {}, name_, {}, std::exchange(session_, {})});
    renew_session_at_ = LocalTime::never();
}

LocalTime HttpClient::next_renewal(LocalTime deadline) const {
    const LocalTime due = deadline - scene_.settings.usable_ttl() + scene_.settings.renew_every;
    return std::min(due, process_.now() + scene_.settings.renew_every);
}

void HttpClient::keep_renewing() {
    for (;;) {
        LocalTime due = renew_session_at_;
        LockId first;
        for (const auto& [lock, held] : held_) {
            if (!held.session.empty() || held.renew_at >= due) continue;
            due = held.renew_at;
            first = lock;
        }
        if (due == LocalTime::never())
            process_.wait(to_renew_);
        else if (due > process_.now())
            (void)process_.wait_until(to_renew_, due);
        else if (first)
            renew(first);
        else
            renew_session();
    }
}

void HttpClient::renew(LockId lock) {
    const Held asked = held_[lock];
    report(lock, events::RenewalSent{asked.number, scene_.claims.new_sending()});
    const Duration patience =
        std::clamp(scene_.settings.ttl / 5, scene_.times.request, scene_.times.patience);
    const Answer answer = caller_.call({Verb::Renew, lock, name_, asked.token}, patience);
    Held* held = held_.find(lock);
    if (held == nullptr || held->token != asked.token) return;
    held->renew_at = answer.sent + scene_.times.pause;
    if (answer.ok()) extend(lock, asked.token, answer);
    if (answer.status == 409) lose(lock, events::LossReason::SessionOver);
}

void HttpClient::renew_session() {
    const std::string session = session_;
    const FlatMap<LockId, Held> before = held_;
    for (const auto& [lock, held] : before)
        if (held.session == session)
            report(lock, events::RenewalSent{held.number, scene_.claims.new_sending()});
    const Duration patience =
        std::clamp(scene_.settings.ttl / 5, scene_.times.request, scene_.times.patience);
    const Answer answer = caller_.call({Verb::RenewSession, {}, name_, {}, session}, patience);
    if (session_ != session) return;
    renew_session_at_ = answer.sent + scene_.times.pause;
    if (answer.ok()) {
        renew_session_at_ = next_renewal(deadline_of(answer));
        for (const auto& [lock, held] : before) {
            const Held* still = held_.find(lock);
            if (held.session != session || still == nullptr || still->token != held.token) continue;
            const std::pair grant(scene_.settings.locks[lock.value - 1], held.token);
            if (std::ranges::contains(answer.locks, grant))
                extend(lock, held.token, answer);
            else
                lose(lock, events::LossReason::SessionOver);
        }
        follow_listing(answer);
    } else if (answer.status == 409) {
        // The session may still live in other shards.
        const FlatMap<LockId, Held> now = held_;
        for (const auto& [lock, held] : now)
            if (held.session == session) lose(lock, events::LossReason::SessionOver);
        end_session();
    }
}

/// After a lost answer, the session may hold a lock that the client knows nothing of. Renewals
/// would keep that lock for ever. But an open acquire of the lock may yet be answered with it.
void HttpClient::follow_listing(const Answer& answer) {
    for (const auto& [name, token] : answer.locks) {
        const LockId lock = scene_.claims.lock_called(name);
        const Held* held = held_.find(lock);
        if (held != nullptr && held->token == token) continue;
        if (lock == asking_)
            past_[lock].stray = token;
        else
            give_back(lock, token);
    }
}

/// A deadline that has passed is final.
void HttpClient::extend(LockId lock, FencingToken token, const Answer& answer) {
    end_overdue();
    Held* held = held_.find(lock);
    if (held == nullptr || held->token != token) return;
    const LocalTime deadline = deadline_of(answer);
    held->renew_at = next_renewal(deadline);
    if (deadline <= held->deadline) return;
    held->deadline = deadline;
    report(lock, events::DeadlineMoved{held->number, deadline});
    process_.watch_deadline(held->number.value, deadline);
}

std::optional<HttpClient::Held> HttpClient::forget(LockId lock) {
    const Held* found = held_.find(lock);
    if (found == nullptr) return std::nullopt;
    Held held = *found;
    held_.erase(lock);
    process_.watch_deadline(held.number.value, LocalTime::never());
    return held;
}

void HttpClient::lose(LockId lock, events::LossReason reason) {
    const std::optional<Held> held = forget(lock);
    if (!held) return;
    past_[lock].last.reset();
    report(lock, events::LossTold{lock, held->number, held->token, reason});
    tell_lost(lock, held->token, reason);
}

/// Also sets the timer for the next deadline.
void HttpClient::end_overdue() {
    while (!held_.empty()) {
        const auto first = std::ranges::min_element(
            held_, {}, [](const auto& item) { return item.second.deadline; });
        if (first->second.deadline > process_.now())
            return process_.set_timer(slot_.first_timer(), first->second.deadline);
        lose(first->first, events::LossReason::DeadlinePassed);
    }
    process_.cancel_timer(slot_.first_timer());
}

}  // namespace lockstep::services::lockstepd
