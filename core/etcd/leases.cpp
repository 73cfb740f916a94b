// Opens, renews and closes a session.
#include "core/etcd/keys.hpp"
#include "core/etcd/translator.hpp"

#include <algorithm>
#include <limits>

namespace lockstep::etcd {

using holder::Answer;

/// etcd has only whole seconds. The client still counts its own, shorter lease.
void Translator::open_session(Task& task, LocalTime now) {
    const std::int64_t whole = (task.call.lease.ns - 1) / seconds(1).ns + 1;
    send(task, {.kind = Kind::Grant, .seconds = whole}, now);
}

/// Another translator may have opened the session, before a fork().
void Translator::close_session(Task& task, LocalTime now) {
    places_.clear();
    send(task, {.kind = Kind::Revoke, .lease = lease_in(task.call.session)}, now);
}

/// A renewal takes three requests, however many locks it keeps: the keepalive, the listing of the
/// lease's keys, and a linearizable one that confirms both.
void Translator::on_renewal(Task& task, const Response& response, LocalTime now) {
    if (task.request.kind == Kind::KeepAlive) {
        if (!response.has_lease) return fail(task, {Problem::NoLease, "the lease has expired"});
        task.keep_alive = {task.sent, response.term};
        return send(task, {.kind = Kind::ListKeys, .lease = lease_.id}, now);
    }
    if (task.request.kind == Kind::ListKeys) {
        task.listed = {response.keys.begin(), response.keys.end()};
        task.doubted = doubted(task.listed);
        std::vector<std::string> keys = unwanted(task.listed);
        if (keys.empty()) return send(task, confirmation(task), now);
        return send(task, {.kind = Kind::Delete, .keys = std::move(keys)}, now);
    }
    if (task.request.kind == Kind::Delete && !task.doubted.empty())
        return send(task, confirmation(task), now);
    for (const Entry& entry : response.entries)
        if (const auto found = task.doubted.find(entry.key);
            found != task.doubted.end() && found->second == entry.created)
            task.doubted.erase(found);
    for (const auto& [key, token] : task.doubted) task.listed.erase(key);
    if (!task.keep_alive || !confirms(*task.keep_alive, response))
        return fail(task, {Problem::Unavailable, "etcd's leader has changed during the renewal"});
    answer_renewal(task, response);
}

/// A put can arrive after its delete. Its key would block the lock for as long as the lease lives.
std::vector<std::string> Translator::unwanted(const std::set<std::string>& keys) const {
    constexpr std::size_t most_at_once = 64;  // by default, a transaction may have 128 operations
    std::set<std::string> rest = keys;
    for (const auto& [lock, place] : places_)
        if (place.state != Place::State::Leaving) rest.erase(place.key);
    std::vector<std::string> found;
    for (const std::string& key : rest)
        if (key.starts_with(settings_.prefix) && found.size() < most_at_once) found.push_back(key);
    return found;
}

/// After somebody has deleted a granted key, a late put can create it again, behind the next
/// holder. The listing shows only names, so such a key must be read. For a single lock, that costs
/// nothing.
std::map<std::string, Revision> Translator::doubted(const std::set<std::string>& keys) const {
    std::map<std::string, Revision> found;
    for (const auto& [lock, place] : places_)
        if (place.state == Place::State::Granted && keys.contains(place.key) &&
            (place.puts > 1 || places_.size() == 1))
            found.emplace(place.key, place.created);
    return found;
}

/// One range covers all doubted keys. A transaction of reads would be limited in its size.
Request Translator::confirmation(const Task& task) const {
    if (task.doubted.empty()) return {.kind = Kind::Get, .key = settings_.prefix};
    const std::string& first = task.doubted.begin()->first;
    const auto common_end = std::ranges::mismatch(first, task.doubted.rbegin()->first).in1;
    Range range{.prefix = {first.begin(), common_end},
                .limit = std::numeric_limits<std::int32_t>::max()};
    for (const auto& [key, token] : task.doubted)
        range.created_by = std::max(range.created_by, token);
    return {.kind = Kind::Read, .range = std::move(range)};
}

/// A deposed leader still answers keepalives, while its successor lets the lease run out. If a
/// later linearizable response has the same term, there was no successor yet.
bool Translator::confirms(const KeepAlive& keep_alive, const Response& response) {
    if (response.term != keep_alive.term) return false;
    lease_.counts_from = std::max(lease_.counts_from, keep_alive.sent);
    return true;
}

/// A keepalive succeeds even if somebody has deleted the key, so only listed keys are held.
void Translator::answer_renewal(Task& task, const Response& response) {
    Answer answer{
        .kind = Answer::Kind::Yes, .valid_for = lease_.length, .cluster = response.cluster};
    for (const auto& [lock, place] : places_)
        if (place.state == Place::State::Granted && task.listed.contains(place.key))
            answer.locks.emplace(lock, FencingToken(place.created));
    if (task.call.verb == holder::Call::Verb::Renew && !answer.locks.contains(task.call.lock))
        return finish(task, {Answer::Kind::No}, "the lock's key has been deleted");
    finish(task, std::move(answer));
}

}  // namespace lockstep::etcd
