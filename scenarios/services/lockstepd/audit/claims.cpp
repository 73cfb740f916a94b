#include "scenarios/services/lockstepd/audit/claims.hpp"

#include "core/lock/order.hpp"
#include "core/node/ask.hpp"
#include "scenarios/services/lockstepd/settings.hpp"

#include <algorithm>
#include <type_traits>
#include <variant>

namespace lockstep::services::lockstepd {
namespace {

template <class E, class... Kinds>
constexpr bool is_one_of = (std::is_same_v<E, Kinds> || ...);

/// As for a client that has lost its session, the acquire may have been granted or not.
constexpr auto unknown_outcome = events::AcquireOutcome::SessionOver;

/// With a shared session, 409 may also mean that the session is over.
events::AcquireOutcome outcome_without_grant(const Call& call, const Answer& answer) {
    if (answer.unknown() || answer.ok()) return unknown_outcome;
    if (answer.status != 409) return events::AcquireOutcome::LimitReached;
    return call.session.empty() ? events::AcquireOutcome::Held : events::AcquireOutcome::TimedOut;
}

}  // namespace

Claims::Claims(const scenario::Resolved& settings, world::Recorder& recorder, const Groups& groups,
               Listener& listener, Evidence& evidence)
    : recorder_(recorder),
      groups_(groups),
      listener_(listener),
      evidence_(evidence),
      appliers_(groups.size(), FirstApplier(settings.snapshot_every)),
      asks_{{AskId(), Ask{}}},
      locks_(settings.locks.size() + 1),
      quiet_groups_(quiet.in(settings).ns > 0 ? groups.size() : 0) {
    LockId id;
    for (const std::string& name : settings.locks) lock_ids_[name] = id = id.next();
}

// Clients

void Claims::emit(sim::ProcessId process, LockId lock, const events::Event& event) {
    recorder_.emit(process, event, groups_.route(groups_.group_of(lock)).group);
}

AskId Claims::new_ask(sim::ProcessId caller, const Call& call) {
    last_ask_ = last_ask_.next();
    asks_
        .emplace_hint(asks_.end(), last_ask_,
                      Ask{caller, call.lock, call.client, !call.key.empty()})
        ->second.used = source_.now;
    return last_ask_;
}

Claims::Ask& Claims::use(sim::ProcessId caller, const Call& call) {
    const auto [place, was_forgotten] = asks_.try_emplace(call.ask);
    if (was_forgotten) place->second = {caller, call.lock, call.client, !call.key.empty()};
    place->second.used = source_.now;
    return place->second;
}

SessionId Claims::call(sim::ProcessId caller, LockId lock, Duration wait) {
    const SessionId number = last_number_ = last_number_.next();
    emit(caller, lock, events::SessionTold{number, Nonce(number.value), LocalTime::never()});
    emit(caller, lock, events::AcquireCalled{lock, number, only_seq, wait});
    return number;
}

void Claims::begin(sim::ProcessId caller, const Call& acquire, Duration wait) {
    Ask& ask = use(caller, acquire);
    ask.numbers.push_back({call(ask.caller, ask.lock, wait)});
}

// An earlier call of the ask may have had an effect that the last answer does not show. If it has
// one later, number_for_claim reports another acquire.
events::AcquireOutcome Claims::end(const Call& call, const Answer& answer, bool told) {
    const events::AcquireOutcome outcome =
        told ? events::AcquireOutcome::Granted : outcome_without_grant(call, answer);
    Ask& ask = asks_.at(call.ask);
    ask.used = source_.now;
    for (Ask::Number& number : ask.numbers) {
        if (!std::exchange(number.open, false)) continue;
        const Claim* claim = number.claim;
        const bool relied_on = told && (claim != nullptr ? claim->token == answer.token : true);
        const bool had_effect = claim != nullptr && (claim->token || !claim->over());
        const auto own = relied_on || (!told && !had_effect) ? outcome : unknown_outcome;
        if (own != unknown_outcome) number.free = false;
        emit(ask.caller, ask.lock,
             events::AcquireReturned{ask.lock, number.session, only_seq, own});
        if (!relied_on) emit(ask.caller, ask.lock, events::CloseCalled{number.session});
    }
    return outcome;
}

SessionId Claims::number_of(AskId id, FencingToken token) {
    const Ask& ask = asks_.at(id);
    for (Claim* claim : locks_[ask.lock.value].grants)
        if (claim->token == token && claim->ask == id && !std::exchange(claim->reported_told, true))
            return claim->number;
    return ask.numbers.back().session;  // GRANT-1 will object
}

bool Claims::is_open(AskId ask, SessionId number) const {
    return std::ranges::any_of((*this)[ask].numbers, [number](const Ask::Number& own) {
        return own.open && own.session == number;
    });
}

// Servers

void Claims::take(const node::Effects::Write& write) {
    for (const raft::Entry& entry : write.persist.entries) {
        if (entry.kind != raft::EntryKind::Command) continue;
        const auto [known, is_new] = entries_[entry.term].try_emplace(entry.index);
        if (!is_new) continue;
        if (const auto order = lock::decode_order(entry.command.bytes()))
            known->second = {order->key, lock_called(order->name.text()), true};
        known->second.written = source_.now;
    }
}

void Claims::pass(const events::Event& event) {
    recorder_.emit(source_.server, event, groups_.route(source_.group).group);
}

template <class E>
void Claims::pass_for_each_claim(E e) {
    const Session* known = session(e.session);
    if (known == nullptr) return;
    for (const Claim* claim : known->claims) {
        e.session = claim->number;
        if constexpr (requires { e.client; }) {
            e.client = (*this)[claim->ask].caller;
            e.sending = SendingNo();  // the leader's numbers are not the client's
        }
        pass(e);
    }
}

void Claims::take(const sim::Process& server, const node::Effects::Report& report) {
    using events::Applied, events::Cancelled, events::CheckpointCleared, events::DelayEnded,
        events::DelayStarted, events::ExpiryProposed, events::Granted, events::LeaseInherited,
        events::LeasesCheckpointed, events::Queued, events::Released, events::RenewalAnswered,
        events::RenewalReceived, events::SessionEnded, events::SessionOpened;
    source_.server = server.id();
    source_.group = report.group;
    source_.now = server.true_now();
    const auto translate = [this]<class E>(const E& e) {
        if constexpr (is_one_of<E, Applied, ExpiryProposed>) {
            on(e);
        } else if constexpr (is_one_of<E, SessionOpened, Queued, Granted, Released, Cancelled,
                                       SessionEnded, DelayStarted, DelayEnded>) {
            if (source_.first) on(e);
        } else if constexpr (std::is_same_v<E, LeasesCheckpointed>) {
            if (source_.first) pass(e);
        } else if constexpr (std::is_same_v<E, CheckpointCleared>) {
            if (source_.first) pass_for_each_claim(e);
        } else if constexpr (is_one_of<E, LeaseInherited, RenewalReceived, RenewalAnswered>) {
            pass_for_each_claim(e);
        } else if constexpr (!is_one_of<E, events::Refused, events::LimitMet>) {
            pass(e);
        }
    };
    std::visit(translate, report.event);
    const bool needs_ask = source_.first && std::holds_alternative<Applied>(report.event);
    evidence_.on_report(
        server.id(), report,
        {source_.first, source_.entry.is_order, needs_ask ? ask_of_entry() : AskId()});
}

AskId Claims::ask_of_entry() const {
    const auto named = ask_of_key_.find(source_.entry.key);
    return named == ask_of_key_.end() ? AskId() : named->second;
}

void Claims::on(const events::Applied& e) {
    source_.first = appliers_[source_.group].first(e);
    source_.entry = entries_[e.term][e.index];
    source_.index = e.index;
    pass(e);
}

void Claims::on(const events::SessionOpened& e) {
    sessions_[e.session] = {};
    sessions_[e.session].ask = ask_of_entry();
    asks_.at(ask_of_entry()).sessions.push_back(e.session);
    listener_.on_session(e.session, sessions_[e.session]);
}

/// An ask has a second claim if its first one ended unnoticed, or if a copy came late.
SessionId Claims::number_for_claim(AskId id, LockId lock) {
    Ask& ask = asks_.at(id);
    if (!ask.numbers.empty() && std::exchange(ask.numbers.back().free, false))
        return ask.numbers.back().session;
    if (!ask.numbers.empty() && ask.numbers.back().open) {
        ask.numbers.push_back({call(ask.caller, lock, Duration::max()), true, false});
        return ask.numbers.back().session;
    }
    const sim::ProcessId caller = ask.caller ? ask.caller : source_.server;
    const SessionId number = call(caller, lock, Duration::max());
    emit(caller, lock, events::AcquireReturned{lock, number, only_seq, unknown_outcome});
    emit(caller, lock, events::CloseCalled{number});
    return number;
}

Claim& Claims::add_claim(SessionId session, LockId number) {
    const LockId lock = lock_of_number_[{source_.group, number}] = source_.entry.lock;
    const AskId named = ask_of_entry();
    const AskId ask = asks_.at(named).lock == lock ? named : AskId();
    claims_.push_back({ask, lock, session, number_for_claim(ask, lock), source_.now});
    sessions_[session].claims.push_back(&claims_.back());
    asks_.at(ask).claims.push_back(&claims_.back());
    for (Ask::Number& own : asks_.at(ask).numbers)
        if (own.session == claims_.back().number) own.claim = &claims_.back();
    evidence_.on_claim(claims_.back());
    return claims_.back();
}

Claim* Claims::find_claim(SessionId session, LockId number) {
    const std::vector<Claim*>& claims = sessions_[session].claims;
    const auto found = std::ranges::find(claims, lock_numbered(number), &Claim::lock);
    return found == claims.end() ? nullptr : *found;
}

template <class E>
void Claims::pass_for(const Claim& claim, E e) {
    e.lock = claim.lock;
    e.session = claim.number;
    e.seq = only_seq;
    pass(e);
}

// Only if disks have lost entries can the following events lack their entry or their claim.

void Claims::on(const events::Queued& e) {
    if (!source_.entry.lock) return;
    const Claim& claim = add_claim(e.session, e.lock);
    Lock& lock = locks_[claim.lock.value];
    lock.queue.push_back(&claim);
    lock.changed = source_.now;
    pass_for(claim, e);
    listener_.on_change(claim);
}

void Claims::on(const events::Granted& e) {
    const bool waited = e.seq.value != source_.index.value;  // a request is named by its entry
    if (!waited && !source_.entry.lock) return;
    Claim* claim = waited ? find_claim(e.session, e.lock) : &add_claim(e.session, e.lock);
    if (claim == nullptr) return;
    Lock& lock = locks_[claim->lock.value];
    claim->token = e.token;
    claim->granted = lock.changed = source_.now;
    std::erase(lock.queue, claim);
    lock.grants.push_back(claim);
    pass_for(*claim, e);
    listener_.on_change(*claim);
}

void Claims::on(const events::Released& e) {
    Claim* claim = find_claim(e.session, e.lock);
    if (claim == nullptr) return;
    pass_for(*claim, e);
    end_claim(*claim, Claim::End::Released);
}

void Claims::on(const events::Cancelled& e) {
    Claim* claim = find_claim(e.session, e.lock);
    if (claim == nullptr) return;
    pass_for(*claim, e);
    end_claim(*claim, Claim::End::Withdrawn);
}

void Claims::end_claim(Claim& claim, Claim::End end) {
    Lock& lock = locks_[claim.lock.value];
    claim.end = end;
    claim.ended = lock.changed = source_.now;
    std::erase(lock.queue, &claim);
    std::erase(sessions_[claim.session].claims, &claim);
    listener_.on_change(claim);
}

void Claims::on(const events::ExpiryProposed& e) {
    sessions_[e.session].proposed.emplace(e.term, source_.now);
    pass_for_each_claim(e);
}

void Claims::on(const events::SessionEnded& e) {
    pass_for_each_claim(e);
    Session& ended = sessions_[e.session];
    ended.ended = source_.now;
    while (!ended.claims.empty()) end_claim(*ended.claims.back(), Claim::End::WithSession);
    if (e.reason != events::EndReason::Expired) return listener_.on_session(e.session, ended);
    ended.expired = ended.proposed.emplace(e.term, source_.now).first->second;
    listener_.on_expiry(e.session, ended);
}

void Claims::on(events::DelayStarted e) {
    e.lock = lock_numbered(e.lock);
    if (!e.lock) return;
    locks_[e.lock.value].delayed = true;
    if (const Claim* claim = grant(e.lock, e.token)) e.session = claim->number;
    pass(e);
}

void Claims::on(events::DelayEnded e) {
    e.lock = lock_numbered(e.lock);
    if (!e.lock) {  // node::quiet_lock
        if (quiet_groups_ > 0) --quiet_groups_;
        quiet_ = source_.now;
        return;
    }
    locks_[e.lock.value].delayed = false;
    locks_[e.lock.value].changed = source_.now;
    pass(e);
}

// Forgetting

bool Claims::is_over(const Ask& ask, sim::SimTime before) const {
    const auto matters = [&](const Claim* claim) {
        return claim->ended >= before || claim == latest_grant(claim->lock, 0) ||
               claim == latest_grant(claim->lock, 1);
    };
    const auto lasts = [&](SessionId id) {
        const Session* known = session(id);
        return known != nullptr && known->ended >= before;
    };
    return ask.used < before && std::ranges::none_of(ask.numbers, &Ask::Number::open) &&
           std::ranges::none_of(ask.claims, matters) && std::ranges::none_of(ask.sessions, lasts);
}

void Claims::forget(sim::SimTime before, const std::set<AskId>& open) {
    std::erase_if(asks_, [&](const auto& item) {
        const auto& [id, ask] = item;
        if (!id || open.contains(id) || !is_over(ask, before)) return false;
        listener_.forget(id, ask);
        for (const Claim* claim : ask.claims) evidence_.forget_hold(claim->number);
        for (const SessionId session : ask.sessions) {
            evidence_.forget_session(session);
            sessions_.erase(session);
        }
        return true;
    });
    for (Lock& lock : locks_)
        std::erase_if(lock.grants, [this](const Claim* claim) { return !knows(claim->ask); });
    claims_.remove_if([this](const Claim& claim) { return !knows(claim.ask); });
    std::erase_if(ask_of_key_, [this](const auto& item) { return !knows(item.second); });
    for (auto& [term, entries] : entries_)
        std::erase_if(entries, [before](const auto& item) { return item.second.written < before; });
    forget_at_ = asks_.size() + std::max<std::size_t>(asks_.size() / 2, 500);
    ++sweeps_;
}

// Questions

const Claims::Ask& Claims::operator[](AskId ask) const {
    const auto found = asks_.find(ask);
    return (found == asks_.end() ? asks_.begin() : found)->second;
}

const Claims::Session* Claims::session(SessionId id) const {
    const auto found = sessions_.find(id);
    return found == sessions_.end() ? nullptr : &found->second;
}

const Claim* Claims::grant(LockId lock, FencingToken token) const {
    const std::vector<Claim*>& grants = locks_[lock.value].grants;
    const auto found = std::find_if(grants.rbegin(), grants.rend(),
                                    [&](const Claim* claim) { return claim->token == token; });
    return found == grants.rend() ? nullptr : *found;
}

const Claim* Claims::latest_grant(LockId lock, std::size_t skipped) const {
    const std::vector<Claim*>& grants = locks_[lock.value].grants;
    return skipped < grants.size() ? grants[grants.size() - 1 - skipped] : nullptr;
}

LockId Claims::lock_called(std::string_view name) const {
    const auto found = lock_ids_.find(name);
    return found == lock_ids_.end() ? LockId() : found->second;
}

}  // namespace lockstep::services::lockstepd
