#include "tools/adversary/futures/users.hpp"

#include "core/base/in_seconds.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise two_holders{Belief1, "two-holders",
                          "two applications can work under one lock at the same time",
                          "a client that relies on its lock for longer than the servers keep it"};
const Promise token_does_not_rise{
    Lock2, "token-does-not-rise", "a resource cannot tell the new holder from an earlier one",
    "a token that is given out twice, or a grant that is reported after its end"};
const Promise lock_taken_early{Grant1, "lock-taken-early", harms::ends_early,
                               "servers that end a grant before the time that they have promised"};
const Promise lock_lost_without_fault{
    Live4, "lock-lost-without-fault", harms::unserved,
    "a client whose renewals do not get through while it has many other calls"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

std::string lock_name(const scenario::Resolved& settings, std::size_t lock) {
    cite(properties::ListedLock(lock + 1));
    if (lock < spare_lock(settings)) return settings.locks[lock];
    return fmt::format("spare-{}", lock - spare_lock(settings) + 1);
}

bool User::waits() const {
    return std::ranges::any_of(requests, [](const auto& one) { return !one.second.token; });
}

User* Users::find(NodeId id) {
    const auto found = std::ranges::find(all, id, &User::id);
    return found == all.end() ? nullptr : &*found;
}

void Users::acquire(User& user, std::size_t lock, std::optional<Duration> wait,
                    std::optional<Duration> hold) {
    if (!user.requests.try_emplace(lock, User::Request{.hold = hold}).second) return;
    if (tells_calls && stage_.tells())
        stage_.tell_of(NoteKind::Call, user.id, user.name, "asks for {}, {}",
                       lock_name(stage_.settings, lock),
                       wait ? "and waits " + span_in_seconds(*wait) : "without a limit");
    user.client->acquire(lock, wait, now(user));
    follow(user);
}

void Users::release(User& user, std::size_t lock) {
    const FencingToken token = user.requests.extract(lock).mapped().token;
    if (tells_calls && stage_.tells())
        stage_.tell_of(NoteKind::Call, user.id, user.name, "releases {}",
                       lock_name(stage_.settings, lock));
    user.client->release(lock, token, now(user));
    follow(user);
}

void Users::close(User& user) {
    if (tells_calls) stage_.tell_of(NoteKind::Call, user.id, user.name, "closes its session");
    user.requests.clear();
    user.client->close(now(user));
    follow(user);
}

void Users::receive(User& user, const Message& message) {
    user.client->receive(message, now(user));
    follow(user);
    // An answer may also bring back a belief that had ended.
    for (const auto& [lock, request] : user.requests)
        if (request.token) check_alone(user, lock, false);
}

sim::SimTime Users::due() const {
    sim::SimTime first = sim::SimTime::never();
    for (const User& user : all) {
        if (user.is_paused) continue;
        first = std::min(first, user.clock.when(user.client->wake_at()));
        if (user.polls_every) first = std::min(first, user.next_poll);
        for (const auto& [lock, request] : user.requests)
            first = std::min(first, request.release_at);
    }
    return first;
}

void Users::run_timers() {
    const sim::SimTime time = stage_.now.time;
    const auto is_over = [time](const auto& one) { return one.second.release_at <= time; };
    for (User& user : all) {
        if (user.is_paused) continue;
        if (user.client->wake_at() <= now(user)) {
            user.client->tick(now(user));
            follow(user);
        }
        for (auto over = std::ranges::find_if(user.requests, is_over); over != user.requests.end();
             over = std::ranges::find_if(user.requests, is_over))
            release(user, over->first);
        const std::optional<Duration> every = user.polls_every;
        if (!every || user.next_poll > time) continue;
        user.next_poll = time + *every;
        poll(user);
    }
}

void Users::poll(User& user) {
    const std::size_t locks = spare_lock(stage_.settings) + 1;
    for (std::size_t left = locks; left > 0; --left)
        if (user.polled = (user.polled + 1) % locks; !user.requests.contains(user.polled))
            return acquire(user, user.polled, Duration(), Duration());
}

void Users::follow(User& user) {
    sent.append_range(std::exchange(user.client->sent, {}));
    for (const LockNews& news : std::exchange(user.client->news, {}))
        if (user.requests.contains(news.lock)) on(user, news);
}

void Users::on(User& user, const LockNews& news) {
    using enum LockNews::Kind;
    User::Request& request = user.requests.at(news.lock);
    const std::string lock = lock_name(stage_.settings, news.lock);
    if (news.kind == Refused) {
        stage_.tell_of(NoteKind::Call, user.id, user.name, "does not get {}", lock);
        user.requests.erase(news.lock);
        return;
    }
    if (news.kind != Granted) {
        stage_.tell_of(NoteKind::Call, user.id, user.name, "learns that it lost {} (token {})",
                       lock, cite(request.token));
        LOCKSTEP_PROMISE(stage_, kinds::lock_taken_early, news.kind != Taken,
                         "the service has ended the grant of {} (token {}) while {} may still act",
                         lock, cite(request.token), user.name);
        LOCKSTEP_PROMISE(stage_, kinds::lock_lost_without_fault, !user.has_no_fault,
                         "{} loses {} (token {}), although nothing has failed", user.name, lock,
                         cite(request.token));
        if (!user.clings) request.release_at = stage_.now.time;
        return;
    }
    stage_.tell_of(NoteKind::Call, user.id, user.name, "holds {} with token {}", lock,
                   cite(news.token));
    request.token = news.token;
    request.granted = stage_.now.time;
    if (request.hold && !user.clings) request.release_at = stage_.now.time + *request.hold;
    check_alone(user, news.lock, true);
    const FencingToken before = std::exchange(highest[news.lock], news.token);
    LOCKSTEP_PROMISE(stage_, kinds::token_does_not_rise, news.token > before,
                     "{} gets {} with token {}, after token {} was given out", user.name, lock,
                     cite(news.token), before.value);
}

bool Users::believes(const User& user, std::size_t lock) const {
    const auto found = user.requests.find(lock);
    return found != user.requests.end() && found->second.token &&
           user.client->may_act(lock, found->second.token, now(user));
}

/// Searches with may_act(), because a design need not have a deadline that it could name.
sim::SimTime Users::believes_until(const User& user, std::size_t lock) const {
    const FencingToken token = user.requests.at(lock).token;
    sim::SimTime time = stage_.now.time;
    for (Duration step = stage_.settings.ttl * 4; step >= microseconds(500); step = step / 2)
        if (user.client->may_act(lock, token, user.clock.at(time + step))) time = time + step;
    return time;
}

/// An application that has just got a lock (`is_new`) begins to work without asking again.
void Users::check_alone(const User& user, std::size_t lock, bool is_new) {
    for (const User& other : all)
        if (&other != &user)
            LOCKSTEP_PROMISE(
                stage_, kinds::two_holders,
                !believes(other, lock) || !(is_new || believes(user, lock)),
                "{} holds {} with token {}, while {} may act with token {} until {}", user.name,
                lock_name(stage_.settings, lock), cite(user.requests.at(lock).token), other.name,
                cite(other.requests.at(lock).token), time_text(believes_until(other, lock)));
}

}  // namespace lockstep::adversary
