// Opens, renews and closes a session.
#include "core/etcd/keys.hpp"
#include "core/etcd/translator.hpp"

#include <algorithm>
#include <limits>

namespace lockstep::etcd {

using holder::Answer;

/// The marker comes first, so that no session begins in another cluster.
void Translator::open_session(Task& task, LocalTime now) {
    const std::string marker = marker_in(settings_.prefix);
    if (!marker_.empty()) return send(task, {.kind = Kind::Get, .key = marker}, now);
    // Two attempts may reach two clusters.
    const std::string name = settings_.nonce + "-" + std::to_string(task.call.id.value);
    send(task, {.kind = Kind::Create, .puts = {{marker, name}}}, now);
}

void Translator::on_opening(Task& task, const Response& response, LocalTime now) {
    if (task.request.kind != Kind::Grant) return send(task, grant_of(task.call.lease), now);
    finish(task, {.kind = Answer::Kind::Yes,
                  .session = std::to_string(response.lease),
                  .cluster = response.cluster});
    sweep_if_due(task, now);
}

/// A revocation would leave the records behind. So the keys that we know go first, then those of
/// late puts, and then the lease.
///
/// If the lock must stay taken for a minimum time, only its record goes, because the job is over.
/// Whoever is to make the last call may be killed before, and must leave no orphan.
void Translator::close_session(Task& task, LocalTime now) {
    if (task.call.after_at_least && !places_.empty()) {
        const std::string record = record_of(settings_.prefix, places_.begin()->second.key);
        return send(task, {.kind = Kind::Delete, .keys = {record}}, now);
    }
    std::set<std::string> keys;
    for (auto& [lock, place] : places_) {
        place.state = Place::State::Leaving;
        keys.insert(place.key);
    }
    if (keys.empty()) return send(task, {.kind = Kind::ListKeys, .lease = lease_.id}, now);
    send(task, removal_of(unwanted(keys)), now);
}

void Translator::on_closing(Task& task, const Response& response, LocalTime now) {
    if (task.request.kind == Kind::Revoke || task.call.after_at_least) {
        hurry_sweep(task, now);
        return finish(task, {.kind = Answer::Kind::Yes, .cluster = response.cluster});
    }
    if (task.request.kind == Kind::ListKeys) {
        task.listed = {response.keys.begin(), response.keys.end()};
    } else if (task.listed.empty()) {
        std::erase_if(places_, [&](const auto& item) {
            return std::ranges::contains(task.request.keys, item.second.key);
        });
        return close_session(task, now);
    }
    for (const std::string& key : task.request.keys) task.listed.erase(key);
    const std::vector<std::string> keys = unwanted(task.listed);
    send(task, keys.empty() ? Request{.kind = Kind::Revoke, .lease = lease_.id} : removal_of(keys),
         now);
}

/// A renewal takes three requests, however many locks it keeps: the keepalive, the listing of the
/// lease's keys, and a linearizable one that confirms both.
///
/// A lease that stands in for a minimum time must not begin again. So the holder only checks its
/// key, and moves it back to a usual lease shortly before that time is over.
void Translator::renew(Task& task, LocalTime now) {
    const auto held = places_.find(task.call.lock);
    if (held != places_.end() && held->second.lease != lease_.id)
        return move_to_lease(task, held->second, now);
    if (held == places_.end() || lease_.lasts == lease_.length)
        return send(task, {.kind = Kind::KeepAlive, .lease = lease_.id}, now);
    if (lease_.counts_from + shrink(lease_.lasts, settings_.drift_bound) <= now + lease_.length)
        return send(task, grant_of(lease_.length), now);
    task.listed = {held->second.key};
    task.doubted = doubted(task.listed);
    send(task, confirmation(task), now);
}

void Translator::on_renewal(Task& task, const Response& response, LocalTime now) {
    if (task.request.kind == Kind::Grant && response.problem == Problem::None) {
        switch_lease(task, response, lease_.length);
        return renew(task, now);
    }
    if (task.request.kind == Kind::Grant || task.request.kind == Kind::Attach) {
        if (const auto held = places_.find(task.call.lock); held != places_.end()) {
            held->second.see(response);
            // The key stays where it is, so that lease must go on.
            if (response.problem == Problem::Full) lease_.id = held->second.lease;
        }
        return send(task, {.kind = Kind::KeepAlive, .lease = lease_.id}, now);
    }
    if (task.request.kind == Kind::KeepAlive) {
        task.keep_alive = {task.sent, response.term, task.request.lease};
        return send(task, {.kind = Kind::ListKeys, .lease = task.request.lease}, now);
    }
    if (task.request.kind == Kind::ListKeys) {
        task.listed = {response.keys.begin(), response.keys.end()};
        task.doubted = doubted(task.listed);
        // A delete that fails or hangs must not cost the other locks, so it is a task of its own.
        const std::vector<std::string> keys = unwanted(task.listed);
        if (Task* const cleanup = keys.empty() ? nullptr : begin_chore(cleanup_id, task, now))
            send(*cleanup, removal_of(keys), now);
        return send(task, confirmation(task), now);
    }
    for (const Entry& entry : response.entries)
        if (const auto found = task.doubted.find(entry.key);
            found != task.doubted.end() && found->second == entry.created)
            task.doubted.erase(found);
    for (const auto& [key, token] : task.doubted) task.listed.erase(key);
    if (task.keep_alive && !confirms(*task.keep_alive, response))
        return fail(task, {Problem::Unavailable, "etcd's leader has changed during the renewal"});
    answer_renewal(task, response);
    sweep_if_due(task, now);
}

/// Takes the response to a Grant. Another attempt may have been quicker. The old lease ends by
/// itself.
void Translator::switch_lease(const Task& task, const Response& response, Duration lasts) {
    if (lease_.lasts != lasts) lease_ = {response.lease, lease_.length, lasts, task.sent};
}

/// The key keeps its place and its token. Only a minimum time needs this, and it has no value.
void Translator::move_to_lease(Task& task, const Place& place, LocalTime now) {
    send(task,
         {.kind = Kind::Attach,
          .puts = {{place.key, "", lease_.id, place.modified}},
          .ranges = {{place.key}},
          .gets = {place.key}},
         now);
}

/// After somebody has deleted a granted key and its record, a late put can create both again,
/// behind the next holder. The listing shows only names, so such a key must be read. For a single
/// lock, that costs nothing.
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
    if (task.doubted.empty()) return {.kind = Kind::Get, .key = marker_in(settings_.prefix)};
    const std::string& first = task.doubted.begin()->first;
    const auto common_end = std::ranges::mismatch(first, task.doubted.rbegin()->first).in1;
    Range range{.prefix = {first.begin(), common_end},
                .limit = std::numeric_limits<std::int32_t>::max()};
    for (const auto& [key, token] : task.doubted)
        range.created_by = std::max(range.created_by, token);
    return {.kind = Kind::Read, .ranges = {std::move(range)}};
}

/// A deposed leader still answers keepalives, while its successor lets the lease run out. If a
/// later linearizable response has the same term, there was no successor yet.
bool Translator::confirms(const KeepAlive& keep_alive, const Response& response) {
    if (response.term != keep_alive.term) return false;
    if (keep_alive.lease == lease_.id)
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
