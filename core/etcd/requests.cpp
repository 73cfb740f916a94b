// Sends the requests of all tasks, and decides whether a response can be trusted.
#include "core/etcd/keys.hpp"
#include "core/etcd/translator.hpp"

#include <algorithm>

namespace lockstep::etcd {
namespace {

using holder::Answer;

/// A stale read is over after one round trip, and a restore lasts.
constexpr Duration longest_staleness = seconds(1);

/// Returns requests without a transaction, last first.
std::vector<Request> parts_of(const Request& request) {
    using Kind = Request::Kind;
    std::vector<Request> parts;
    parts.reserve(request.keys.size() + request.ranges.size() + request.gets.size() + 1);
    for (const std::string& key : request.keys)
        parts.push_back({.kind = Kind::Delete, .keys = {key}});
    for (const Range& range : request.ranges)
        parts.push_back({.kind = Kind::Read, .ranges = {range}});
    for (const std::string& key : request.gets) parts.push_back({.kind = Kind::Get, .key = key});
    parts.push_back({.kind = Kind::Get, .key = request.marker});
    std::ranges::reverse(parts);
    return parts;
}

}  // namespace

/// Each transaction also reads the marker, which shows whose cluster has answered.
void Translator::send(Task& task, Request request, LocalTime now) {
    if (request.is_linearizable() && request.kind != Kind::Get)
        request.marker = marker_in(settings_.prefix);
    task.request = std::move(request);
    task.known_token = highest_token_;
    task.has_repeated = false;
    task.parts.clear();
    task.merged.reset();
    transmit(task, now);
}

void Translator::transmit(Task& task, LocalTime now) {
    task.is_pending = has_pending_ = true;
    task.due = std::min(now + task.patience(), task.began + task.call.patience);
}

Traffic Translator::take_traffic(LocalTime now) {
    if (std::exchange(has_pending_, false)) dispatch(now);
    return std::exchange(traffic_, {});
}

/// Each open request takes a descriptor, and each waiter has one for its watch already. If all
/// waiters could look at their queues at once, a server that hangs would get twice as many.
void Translator::dispatch(LocalTime now) {
    const auto is_look = [](const Task& task) {
        return task.request.kind == Kind::Read && !task.call.keeps_session();
    };
    const std::size_t most_looks = 4 + tasks_.size() / 16;
    std::map<std::size_t, std::size_t> looks;  // by server
    for (const auto& [id, task] : tasks_)
        if (task.open && is_look(task)) ++looks[task.call.server];
    for (auto& [id, task] : tasks_) {
        if (!task.is_pending) continue;
        if (logins_.is_needed()) {
            await_login(task, now);
        } else if (!is_look(task) || looks[task.call.server]++ < most_looks) {
            task.is_pending = false;
            task.open = last_request_ = last_request_.next();
            if (!task.merged) task.sent = now;
            task.login = logins_.current();
            traffic_.sendings.push_back({task.open, task.call.server,
                                         task.parts.empty() ? task.request : task.parts.back(),
                                         task.login, task.patience(),
                                         !std::exchange(task.has_sent, true) && task.call.fresh,
                                         task.call.uses_session_connection()});
        }
        has_pending_ = has_pending_ || task.is_pending;
    }
}

void Translator::await_login(Task& task, LocalTime now) {
    if (const Response* const refusal = logins_.refusal(now)) return fail(task, *refusal);
    const bool fresh = !std::exchange(task.has_sent, true) && task.call.fresh;
    const std::size_t server = task.call.server;
    if (logins_.is_on_its_way(server, fresh, now)) return;
    const RequestId id = last_request_ = last_request_.next();
    traffic_.sendings.push_back({id, server, logins_.begin(id, server, now + task.patience(), now),
                                 "", task.patience(), fresh, task.call.uses_session_connection()});
}

void Translator::on_login(std::size_t server, const Response& response) {
    if (!logins_.is_needed()) return;
    for (auto& [id, task] : tasks_)
        if (task.is_pending && task.call.server == server) fail(task, response);
}

void Translator::end_request(RequestId id) {
    const auto is_it = [id](const Sending& sending) { return sending.id == id; };
    if (std::erase_if(traffic_.sendings, is_it) == 0) traffic_.hang_ups.push_back(id);
}

void Translator::on_response(RequestId id, const Response& response, LocalTime now) {
    if (const auto server = logins_.on_response(id, response, now))
        return on_login(*server, response);
    const auto found =
        std::ranges::find_if(tasks_, [id](const auto& item) { return item.second.open == id; });
    if (found == tasks_.end()) return on_stream(id, response, now);
    found->second.open = {};
    on_own_response(found->second, response, now);
}

void Translator::on_own_response(Task& task, const Response& response, LocalTime now) {
    if (response.problem == Problem::Silence) logins_.on_silence(task.login, task.sent, now);
    if (response.problem == Problem::NeedsLogin && logins_.has_user()) {
        logins_.on_refused(task.login);
        if (!std::exchange(task.has_repeated, true)) return transmit(task, now);
    }
    if (splits(task, response, now)) return;
    const Response whole =
        task.merged && response.problem == Problem::None ? *task.merged : response;
    if (!is_of_our_cluster(task, whole, now)) return;
    if (task.lacks_lease && whole.problem == Problem::None)
        return fail(task, {Problem::NoLease, "the lease has expired"});
    task.lacks_lease = whole.problem == Problem::NoLease ||
                       (whole.problem == Problem::None && task.request.kind == Kind::KeepAlive &&
                        !whole.has_lease);
    if (task.lacks_lease)
        return send(task, {.kind = Kind::Get, .key = marker_in(settings_.prefix)}, now);
    take(task, whole, now);
}

/// When etcd 3.4.16 is full, it refuses even the transactions that write nothing. It still takes
/// their steps one by one. Returns true if such a step is next.
bool Translator::splits(Task& task, const Response& response, LocalTime now) {
    const Kind kind = task.request.kind;
    if (task.parts.empty()) {
        if (response.problem != Problem::Full || (kind != Kind::Read && kind != Kind::Delete))
            return false;
        task.parts = parts_of(task.request);
    } else {
        if (response.problem != Problem::None) return false;
        // The first part has the oldest revision, from which a watch misses nothing.
        if (!task.merged)
            task.merged = response;
        else
            task.merged->entries.append_range(response.entries);
        task.parts.pop_back();
        if (task.parts.empty()) return false;
    }
    transmit(task, now);
    return true;
}

/// Ends the call if it returns false. Any two clusters with default settings have the same id, so
/// the marker must match, too.
bool Translator::is_of_our_cluster(Task& task, const Response& response, LocalTime now) {
    if (response.problem != Problem::None) return true;
    const auto refuse = [&](std::string reason) {
        finish(task, {.kind = Answer::Kind::NotSent, .is_of_other_cluster = true},
               std::move(reason));
        return false;
    };
    if (!task.call.cluster.empty() && response.cluster != task.call.cluster)
        return refuse(other_cluster_text);
    if (!task.request.is_linearizable()) return true;
    logins_.on_accepted(task.login, now);
    if (std::exchange(cluster_, response.cluster) != response.cluster) {
        marker_.clear();  // the machine has not chosen its cluster yet
        highest_token_ = 0;
        sightings_.clear();
        for (auto& [id, each] : tasks_) each.known_token = 0;
    }
    const Entry* const marker = entry_of(marker_in(settings_.prefix), response);
    if (marker_.empty() && marker != nullptr) marker_ = marker->value;
    const bool has_changed = marker_ != (marker != nullptr ? marker->value : "");
    // Our lease lives there, but has no key. So somebody has deleted all keys under the prefix.
    if (has_changed && task.keep_alive && task.call.keeps_session() && task.listed.empty()) {
        finish(task, {Answer::Kind::No}, "all keys under the prefix have been deleted");
        return false;
    }
    if (has_changed)
        return refuse(
            std::string(response.revision < task.known_token ? "etcd's revision has gone back, and "
                                                             : "") +
            "the key " + marker_in(settings_.prefix) + " has changed, so " + other_cluster_text);
    if (!is_up_to_date(task, response, now)) return false;
    if (marker != nullptr) highest_token_ = std::max(highest_token_, marker->modified);
    for (const Entry& entry : response.entries)
        highest_token_ = std::max(highest_token_, entry.created);
    return true;
}

/// Ends the call if it returns false. A restore keeps the cluster's id and may keep its term, so
/// only a revision that goes back shows it. But a stalled member can also give one stale read.
bool Translator::is_up_to_date(Task& task, const Response& response, LocalTime now) {
    const bool is_behind = response.revision < task.known_token;
    if (is_behind) {
        const LocalTime since = is_behind_since_.value_or(now);
        is_behind_since_ = since;
        const bool has_written = !task.request.puts.empty() && response.has_created;
        is_restored_ = is_restored_ || has_written || task.sent >= since + longest_staleness;
    } else if (is_behind_since_ && task.sent >= *is_behind_since_) {
        is_behind_since_.reset();
    }
    // A session that ends must still take its keys along.
    if (task.call.verb == holder::Call::Verb::CloseSession) return true;
    if (is_restored_)
        refuse_after_restore(task);
    else if (is_behind)
        fail(task, {Problem::Unavailable, "etcd has answered with an old revision"});
    return !is_restored_ && !is_behind;
}

}  // namespace lockstep::etcd
