#include "extras/models/kv/queue_client.hpp"

#include "extras/models/kv/lock_queue.hpp"

#include <utility>

namespace lockstep::kv {

QueueClient::Answer QueueClient::ask(const Ask& ask) {
    const LocalTime until = after(ask.wait_max);
    const auto session = this->session(until);
    if (!session) return timed_out();
    const auto own = join(ask, *session, until);
    if (!own) {
        const bool is_over = !is_open(*session);
        close_session();
        return is_over ? session_over() : timed_out();
    }
    Item& record = own_[ask.lock] = *own;
    if (wait_for_turn(queue_of(ask.lock), record, *session, until))
        return granted(FencingToken(record.record.created),
                       rules_.checks_own_record ? deadline() : after(usable()));
    if (!is_open(*session)) return session_over();
    (void)leave(ask.lock, usable());
    return timed_out();
}

/// Returns false if the client has lost its place in the queue, or if the time is up.
bool QueueClient::wait_for_turn(const std::string& queue, Item& own, const std::string& session,
                                LocalTime until) {
    const auto is_over = [&] { return rules_.checks_own_record && !is_open(session); };
    while (!is_over() && process().now() < until) {
        const auto got = store().call({{}, {list(queue)}, {}}, until);
        if (!got || is_over()) return false;
        if (got->revision < own.record.created) {  // this server lags behind
            store().wait_for_change(queue, got->revision, until);
            continue;
        }
        if (rules_.removes_other_records && removed_others(got->items, own, session)) continue;
        const Item* before = nullptr;
        bool has_own = false;
        for (const Item& item : got->items) {
            if (item.key == own.key)
                has_own = true;
            else if (item.record.created < own.record.created &&
                     (before == nullptr || item.record.created > before->record.created))
                before = &item;
        }
        if (!has_own && rules_.checks_own_record) return false;
        if (before == nullptr) return true;
        store().wait_for_change(rules_.watches_all ? queue : before->key, got->revision, until);
    }
    return false;
}

/// Returns false if this client has no other records in the queue.
bool QueueClient::removed_others(const std::vector<Item>& items, Item& own,
                                 const std::string& session) {
    std::vector<Operation> removals;
    bool has_first = false;
    for (const Item& item : items) {
        if (item.record.owner != session) continue;
        if (item.record.value == own.record.value && !std::exchange(has_first, true))
            own = item;
        else
            removals.push_back(erase(item.key));
    }
    if (removals.empty()) return false;
    (void)store().call_once({{}, std::move(removals), {}});
    return true;
}

bool QueueClient::give_up(LockId lock, SessionId, const Grant&, Duration patience) {
    return leave(lock, patience);
}

/// Deletes this client's record. Returns false if no answer came, or if it did not exist any more.
bool QueueClient::leave(LockId lock, Duration patience) {
    const Item& own = own_[lock];
    const Condition is_own =
        rules_.release_compares ? created_at(own.key, own.record.created) : present(own.key);
    const Transaction removal{{is_own}, {erase(own.key)}, {}};
    const LocalTime until = after(patience);
    std::optional<Result> got;
    if (!rules_.keeps_session) {
        got = store().call_once(removal);
        if (!got) may_write_later();
    }
    if (!got) got = store().call(removal, until);
    // Otherwise a record could block the queue.
    if (!got || std::exchange(late_record_, false)) close_session();
    return got && got->met;
}

void QueueClient::abandon(LockId, SessionId, const Grant&) {
    close_session();
}

}  // namespace lockstep::kv
