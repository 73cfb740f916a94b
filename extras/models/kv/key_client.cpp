#include "extras/models/kv/key_client.hpp"

#include <algorithm>

namespace lockstep::kv {

KeyClient::Answer KeyClient::ask(const Ask& ask) {
    const LocalTime until = after(ask.wait_max);
    const std::string key = key_of(ask.lock);
    const std::string mine = value_of(ask.session);
    const auto session = this->session(until);
    bool unanswered = false;
    while (session && is_open(*session) && process().now() < until) {
        if (is_in_jeopardy()) {  // a grant would be of no use yet
            process().sleep(std::min(usable() / 10, until - process().now()));
            continue;
        }
        const auto got = store().call_once(
            {{absent(key)}, {put(key, mine, {}, *session, rules_.lock_delay)}, {get(key)}});
        if (!got) {
            unanswered = true;
            continue;
        }
        if (got->items.empty()) {
            end_session();
            return session_over();
        }
        const Record& lock = got->items.front().record;
        if (lock.value == mine && is_open(*session)) {
            taken_[ask.lock] = ask.session;
            return granted(FencingToken(lock.created), deadline());
        }
        if (lock.value.empty()) {  // a lock-delay, which ends without a notice
            process().sleep(std::min(rules_.retry, until - process().now()));
        } else if (lock.owner == *session) {
            // This client held the lock until its lease ran out, and the session has survived.
            (void)store().call_once({{created_at(key, lock.created)}, {erase(key)}, {}});
        } else {
            store().wait_for_change(key, got->revision,
                                    std::min(until, after(rules_.longest_wait)));
            if (rules_.spread > Duration{})
                process().sleep(process().prng().between({}, rules_.spread));
        }
    }
    if (session && !is_open(*session)) return session_over();
    if (unanswered) close_session();  // it may have the lock
    return timed_out();
}

bool KeyClient::give_up(LockId lock, SessionId session, const Grant&, Duration patience) {
    taken_.erase(lock);
    return remove(lock, session, after(patience));
}

/// If the client has lost a lock and saved its session, the store still keeps the lock for it.
void KeyClient::on_refreshed() {
    const auto taken = taken_;
    for (const auto& [lock, session] : taken) {
        if (holds(lock) != nullptr) continue;
        taken_.erase(lock);
        (void)remove(lock, session, after(usable()));
    }
}

/// Returns false if no answer came, or if the session did not hold the lock any more.
bool KeyClient::remove(LockId lock, SessionId session, LocalTime until) {
    const auto got = store().call({{is_mine(lock, session)}, {erase(key_of(lock))}, {}}, until);
    if (!got) close_session();  // otherwise it could hold the lock for ever
    return got && got->met;
}

}  // namespace lockstep::kv
