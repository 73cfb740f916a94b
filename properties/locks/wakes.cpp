#include "properties/locks/wakes.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind waiter_not_woken{Wake1, "waiter-not-woken"};
const ViolationKind wrong_waiter_woken{Wake1, "wrong-waiter-woken"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

void Wakes::on(const Stamp& stamp, const events::Granted& e) {
    // The event has no index. If the service reports no entries, its tokens stand for them.
    if (!told_applied_) reached(stamp, LogIndex(e.token.value));
    Lock& lock = locks_[e.lock];
    const Request request{e.session, e.seq};
    if (lock.owed) {
        paid(e.lock, lock);
        lock.woken = request;
        lock.woken_token = e.token;
    }
    std::erase(lock.queue, request);
    lock.holder = request;
    lock.token = e.token;
}

void Wakes::on(const Stamp& stamp, const events::Queued& e) {
    reached(stamp, e.index);
    std::vector<Request>& queue = locks_[e.lock].queue;
    const Request request{e.session, e.seq};
    if (!std::ranges::contains(queue, request)) queue.push_back(request);
}

void Wakes::on(const Stamp& stamp, const events::Released& e) {
    reached(stamp, e.index);
    Lock& lock = locks_[e.lock];
    if (lock.holder.session == e.session && lock.token == e.token)
        freed(stamp, e.lock, lock, e.index);
}

void Wakes::on(const Stamp& stamp, const events::Cancelled& e) {
    reached(stamp, e.index);
    Lock& lock = locks_[e.lock];
    const Request request{e.session, e.seq};
    if (e.effect == events::CancelEffect::LeftQueue) std::erase(lock.queue, request);
    if (e.effect == events::CancelEffect::ReleasedGrant && lock.holder == request)
        freed(stamp, e.lock, lock, e.index);
}

/// The session's waits leave all queues first. Then its locks become free.
void Wakes::on(const Stamp& stamp, const events::SessionEnded& e) {
    reached(stamp, e.index);
    context_.locks_of.for_each(e.session, locks_, [&](LockId id, Lock& lock) {
        std::erase_if(lock.queue, [&](const Request& r) { return r.session == e.session; });
        if (lock.holder.session == e.session) freed(stamp, id, lock, e.index);
    });
}

void Wakes::on(const Stamp& stamp, const events::HoldEnded& e) {
    reached(stamp, e.index);
    Lock& lock = locks_[e.lock];
    if (lock.holder.session == e.session && lock.token == e.token)
        freed(stamp, e.lock, lock, e.index);
}

void Wakes::on(const Stamp& stamp, const events::DelayStarted& e) {
    reached(stamp, e.index);
    Lock& lock = locks_[e.lock];
    if (lock.owed) paid(e.lock, lock);
}

void Wakes::on(const Stamp& stamp, const events::DelayEnded& e) {
    reached(stamp, e.index);
    freed(stamp, e.lock, locks_[e.lock], e.index);
}

void Wakes::freed(const Stamp&, LockId id, Lock& lock, LogIndex index) {
    lock.holder = {};
    if (lock.queue.empty() || lock.owed) return;
    lock.owed = true;
    owed_.push_back(id);
    owed_at_ = index;
    context_.ledger.checked(PropertyId::Wake1);
}

void Wakes::paid(LockId id, Lock& lock) {
    lock.owed = false;
    std::erase(owed_, id);
}

void Wakes::missed(const Stamp& stamp) {
    for (const LockId id : owed_) {
        Lock& lock = locks_[id];
        lock.owed = false;
        if (lock.queue.empty()) continue;
        const Request first = lock.queue.front();
        context_.ledger.violated(kinds::waiter_not_woken, stamp, [&] {
            return fmt::format(
                "lock {} became free at index {} and this entry granted it to nobody, although {} "
                "was waiting for it with its request {}",
                context_.name(id), cite(owed_at_), context_.whose(first.session), cite(first.seq));
        });
    }
    owed_.clear();
}

void Wakes::on(const Stamp& stamp, const events::Answered& e) {
    if (e.status != events::AnswerStatus::Granted || !e.token) return;
    const Lock& lock = locks_[e.lock];
    if (e.token != lock.woken_token) return;
    context_.ledger.checked(PropertyId::Wake1);
    if (lock.woken == Request{e.session, e.seq}) return;
    context_.ledger.violated(kinds::wrong_waiter_woken, stamp, [&] {
        return fmt::format(
            "server {} told {} that its request {} was granted lock {} with token {}, although "
            "this grant belongs to {}",
            context_.name(stamp.process), context_.whose(e.session), cite(e.seq),
            context_.name(e.lock), e.token.value, context_.whose(lock.woken.session));
    });
}

void Wakes::finish(const Stamp& stamp) {
    if (!owed_.empty()) missed(stamp);
}

}  // namespace lockstep::properties
