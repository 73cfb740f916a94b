// Acquires, releases and observes a lock.
#include "core/base/format.hpp"
#include "core/etcd/keys.hpp"
#include "core/etcd/translator.hpp"

#include <algorithm>

namespace lockstep::etcd {

using holder::Answer;

void Translator::acquire(Task& task, LocalTime now) {
    if (task.call.at_least.ns > 0) {
        lease_is_minimum_ = true;
        return finish(task, {Answer::Kind::Unsupported},
                      "etcd cannot keep a lock for a minimum time, so a long lease stands in for "
                      "--at-least; that does not work with --value, so omit one of them");
    }
    Place& place = places_[task.call.lock];
    if (place.acquire != task.call.key || place.state == Place::State::Leaving)
        place = {task.call.key, key_in(queue_of(settings_.prefix, task.call.lock), lease_.id,
                                       ++keys_, settings_.client)};
    task.key = place.key;
    look(task, now);
}

/// Returns null, and ends the call, if another attempt has given the task's key up.
Translator::Place* Translator::place_of(Task& task) {
    const auto found = places_.find(task.call.lock);
    if (found != places_.end() && found->second.key == task.key &&
        found->second.state != Place::State::Leaving)
        return &found->second;
    fail(task, {Problem::Unavailable, "another attempt has left the queue"});
    return nullptr;
}

/// An observer reads the oldest key. An acquire reads its own key and the one before it.
void Translator::look(Task& task, LocalTime now) {
    std::string queue = queue_of(settings_.prefix, task.call.lock);
    if (task.call.verb == holder::Call::Verb::Watch)
        return send(task, {.kind = Kind::Read, .range = {std::move(queue)}}, now);
    Place* const place = place_of(task);
    if (place == nullptr) return;
    Range range{std::move(queue), true, 2, place->created};
    // A full etcd refuses each transaction with a put, even if the key exists.
    if (place->created != 0)
        return send(task, {.kind = Kind::Read, .range = std::move(range)}, now);
    ++place->puts;
    send(task,
         {.kind = Kind::Create,
          .lease = lease_.id,
          .key = task.key,
          .value = task.call.value,
          .range = std::move(range)},
         now);
}

void Translator::on_acquire(Task& task, const Response& response, LocalTime now) {
    if (task.is_leaving) return finish(task, {Answer::Kind::No}, "the lock is held");
    Place* const place = place_of(task);
    if (place == nullptr) return;
    const Kind kind = task.request.kind;
    if (kind == Kind::KeepAlive) {
        if (!response.has_lease) return fail(task, {Problem::NoLease, "the lease has expired"});
        task.keep_alive = {task.sent, response.term};
    }
    if (kind == Kind::Create && place->created == 0)
        place->created = response.entries.front().created;
    if (kind == Kind::Read || (kind == Kind::Create && response.has_created))
        return on_queue(task, *place, response, now);
    look(task, now);
}

/// `response` shows the newest keys up to ours, at one instant.
void Translator::on_queue(Task& task, Place& place, const Response& response, LocalTime now) {
    const std::vector<Entry>& entries = response.entries;
    if (entries.empty() || entries[0].key != place.key || entries[0].created != place.created) {
        place.state = Place::State::Leaving;  // our key is gone, so we queue again
        task.keep_alive.reset();
        return acquire(task, now);
    }
    if (entries.size() == 1) return grant(task, place, response, now);
    const Entry& before = entries[1];
    // It is left from an earlier acquire, and the next renewal would delete it, too.
    if (before.lease == lease_.id)
        return send(task, {.kind = Kind::Delete, .keys = {before.key}}, now);
    if (before.lease == 0 && !std::exchange(place.has_warned, true))
        traffic_.warnings.push_back(fmt::format(
            "the key {} has no lease, so it blocks the lock {} until somebody deletes it",
            before.key, task.call.lock));
    if (now < task.wait_end())
        return wait_for(
            task, {.kind = Kind::WatchDelete, .key = before.key, .from = response.revision + 1},
            now);
    place.state = Place::State::Leaving;
    task.is_leaving = true;
    send(task, {.kind = Kind::Delete, .keys = {place.key}}, now);
}

/// Unlike a grant of lockstepd, this one gets only the rest of the session's lease.
void Translator::grant(Task& task, const Place& place, const Response& response, LocalTime now) {
    if (task.keep_alive && !confirms(*task.keep_alive, response) && lease_is_minimum_)
        return fail(task, {Problem::Unavailable, "etcd's leader has changed during the grant"});
    // The machine takes no grant with less than three fifths of a lease.
    const Duration left = shrink(lease_.length, settings_.drift_bound) - (now - lease_.counts_from);
    if ((lease_is_minimum_ || left < lease_.length / 8 * 5) && !task.keep_alive)
        return send(task, {.kind = Kind::KeepAlive, .lease = lease_.id}, now);
    // The machine counts from the call's start, and allows for drift only from then on.
    const Duration age = task.began - lease_.counts_from;
    const Duration used = age.ns > 0 ? stretch(age, settings_.drift_bound) : age;
    finish(task, {.kind = Answer::Kind::Yes,
                  .token = FencingToken(place.created),
                  .valid_for = std::max(lease_.length - used, Duration()),
                  .cluster = response.cluster});
}

/// The machine wants nothing of this lock now, whatever token it has last heard of.
void Translator::release(Task& task, LocalTime now) {
    const auto found = places_.find(task.call.lock);
    if (found == places_.end()) return finish(task, {Answer::Kind::No}, "the lock is not held");
    found->second.state = Place::State::Leaving;
    task.key = found->second.key;
    send(task, {.kind = Kind::Delete, .keys = {task.key}}, now);
}

void Translator::on_holder(Task& task, const Response& response, LocalTime now) {
    const std::string& queue = task.request.range.prefix;
    const bool is_free = response.entries.empty();
    const Entry holder = is_free ? Entry() : response.entries.front();
    if (holder.created != task.call.token.value || now >= task.wait_end())
        return finish(task, {.kind = Answer::Kind::Yes,
                             .token = FencingToken(holder.created),
                             .holder = client_of(queue, holder.key),
                             .value = holder.value,
                             .cluster = response.cluster});
    wait_for(task,
             {.kind = is_free ? Kind::WatchPrefix : Kind::WatchDelete,
              .key = is_free ? queue : holder.key,
              .from = response.revision + 1},
             now);
}

}  // namespace lockstep::etcd
