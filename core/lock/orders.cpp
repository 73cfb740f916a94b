#include "core/lock/table.hpp"

#include <algorithm>

/// Carries out orders with the commands of table.cpp. The index of an order's entry serves as its
/// nonce, its request number and its mark, so a session keeps the answer of one order only.
namespace lockstep::lock {

using events::AnswerStatus;

void Table::apply(const Order& order, LogIndex index, Outcome& out) {
    skip(index);
    out.clear();
    switch (order.kind) {
        case Order::Kind::Open:
            return open_shared(order, out);
        case Order::Kind::Close:
            return on(Close{shared_session(order), RequestSeq(index.value)}, out);
        case Order::Kind::Acquire:
            return acquire_for(order, out);
        case Order::Kind::Withdraw:
        case Order::Kind::Abandon:
            return withdraw_for(order, out);
        case Order::Kind::Release:
            return release_for(order, out);
        case Order::Kind::CountDown:
            return count_down(order, out);
        case Order::Kind::CloseLater:
            return close_later(shared_session(order), out);
    }
}

SessionId Table::shared_session(const Order& order) const {
    const Callers::Caller* caller = callers_.find(order.session);
    const bool found =
        caller != nullptr && caller->shared && !caller->closing && caller->label == order.caller;
    return found ? order.session : SessionId();
}

SessionId Table::holding_session(const Order& order) const {
    const Lock* lock = locks_.find(number_of(order.name));
    if (lock == nullptr || lock->token != order.token) return {};
    const Callers::Caller* caller = callers_.find(lock->holder);
    return caller != nullptr && caller->label == order.caller ? lock->holder : SessionId();
}

// Keys are hashes, so an order for another lock or of another caller may have the same one.
SessionId Table::keyed_session(const Order& order) const {
    const Keyed known = callers_.find_key(order.key);
    const Session* session = sessions_.find(known.session);
    if (session == nullptr || callers_.find(known.session)->label != order.caller) return {};
    if (callers_.is_closing(known.session)) return {};
    if (order.name.empty()) return known.lock ? SessionId() : known.session;
    const bool has = session->grants.contains(known.lock) || session->waits.contains(known.lock);
    return has && known.lock == number_of(order.name) ? known.session : SessionId();
}

/// Answers with the current state of the wait or grant of a session that keyed_session() found.
void Table::answer_repeat(const Order& order, SessionId id, Outcome& out) const {
    out.answer.session = id;
    out.answer.lock = number_of(order.name);
    const Grant* held = sessions_.find(id)->grants.find(out.answer.lock);
    out.answer.status = held != nullptr ? AnswerStatus::Granted : AnswerStatus::Queued;
    if (held != nullptr) out.answer.token = held->token;
}

SessionId Table::open_for(const Order& order, bool shared, Outcome& out) {
    on(Open{Nonce(applied_.value), order.ttl, order.via}, out);
    if (out.opened) callers_.add(out.opened, order.caller, shared);
    return out.opened;
}

void Table::open_shared(const Order& order, Outcome& out) {
    if (callers_.find_key(order.key).session) {
        out.answer.session = keyed_session(order);
        out.answer.status = out.answer.session ? AnswerStatus::Ok : AnswerStatus::SessionOver;
    } else if (const SessionId id = open_for(order, true, out)) {
        callers_.set_key({id, LockId()}, order.key);
    }
}

void Table::acquire_for(const Order& order, Outcome& out) {
    out.answer.status = AnswerStatus::Held;
    if (order.name.empty()) return;
    if (callers_.find_key(order.key).session) {
        if (const SessionId known = keyed_session(order)) answer_repeat(order, known, out);
        return;
    }
    const LockId lock = number_for(order.name, LockId());
    if (!order.session && !order.waits && locks_.contains(lock)) return;
    // Each private lock counts as a session. Shared sessions must not multiply that limit.
    const bool needs_room = !order.value.empty() || !locks_.contains(lock);
    if (shared_session(order) && needs_room && locks_.size() >= limits_.sessions) {
        out.answer.status = AnswerStatus::LimitReached;
        return;
    }
    const SessionId id = order.session ? shared_session(order) : open_for(order, false, out);
    if (!id && !order.session) return;  // too many sessions
    const RequestSeq seq(applied_.value);
    on(Acquire{id, seq, seq, lock, !order.waits, order.name}, out);
    if (out.answer.status == AnswerStatus::Granted || out.answer.status == AnswerStatus::Queued) {
        callers_.set_key({id, lock}, order.key);
        if (order.is_extended()) callers_.set_extras({id, lock}, {order.value, order.at_least});
    } else if (!order.session) {
        forget_lock({id, lock}, out);
    }
}

void Table::withdraw_for(const Order& order, Outcome& out) {
    out.answer.status = AnswerStatus::Cancelled;
    const SessionId id = order.name.empty() ? SessionId() : keyed_session(order);
    if (!id) return;
    const Session& session = *sessions_.find(id);
    const LockId lock = number_of(order.name);
    const Grant* held = session.grants.find(lock);
    if (held != nullptr && order.kind == Order::Kind::Withdraw)
        return answer_repeat(order, id, out);
    const RequestSeq seq = held != nullptr ? held->seq : session.waits.find(lock)->seq;
    on(Cancel{id, seq, session.mark, lock}, out);
    forget_lock({id, lock}, out);
}

void Table::release_for(const Order& order, Outcome& out) {
    out.answer.status = AnswerStatus::NotHeld;
    const SessionId id = holding_session(order);
    if (!id) return;
    const LockId lock = number_of(order.name);
    const RequestSeq seq(applied_.value);
    on(Release{id, seq, seq, lock, order.token}, out);
    forget_lock({id, lock}, out);
}

void Table::count_down(const Order& order, Outcome& out) {
    const LockId lock = number_of(order.name);
    const Extras* extras = extras_of(lock);
    if (extras == nullptr || token_of(lock) != order.token) return;
    const SessionId id = holder(lock);
    callers_.set_extras({id, lock}, {extras->value, std::min(extras->at_least, order.at_least)});
    if (callers_.is_closing(id)) close_later(id, out);
}

void Table::close_later(SessionId id, Outcome& out) {
    const auto must_last = [&](LockId lock) {
        const Extras* extras = callers_.extras_of({id, lock});
        return extras != nullptr && extras->at_least.ns > 0 && holder(lock) == id;
    };
    if (!id || std::ranges::none_of(callers_.find(id)->extras,
                                    [&](const auto& item) { return must_last(item.first); }))
        return on(Close{id, RequestSeq(applied_.value)}, out);
    // The session will end before its lease, so it must not keep or get anything else.
    for (const auto& [lock, key] : FlatMap(callers_.find(id)->keys)) {
        const Session& session = *sessions_.find(id);
        const Grant* held = session.grants.find(lock);
        const Wait* wait = session.waits.find(lock);
        if ((held == nullptr && wait == nullptr) || must_last(lock)) continue;
        on(Cancel{id, held != nullptr ? held->seq : wait->seq, session.mark, lock}, out);
        callers_.forget_key({id, lock});
    }
    callers_.set_closing(id);
    out.answer.operation = events::Operation::Close;
    out.answer.status = AnswerStatus::Ok;
    out.answer.session = id;
}

/// Call this when the session neither holds the lock nor waits for it any more.
void Table::forget_lock(Keyed what, Outcome& out) {
    if (callers_.find(what.session)->shared)
        callers_.forget_key(what);
    else
        end_session(what.session, Term(), events::EndReason::Closed, Duration(), out);
}

NodeId Table::client_of(SessionId id) const {
    const Session* session = sessions_.find(id);
    return session == nullptr ? NodeId() : session->client;
}

}  // namespace lockstep::lock
