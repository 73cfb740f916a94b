// What all calls share: requests, timeouts, logins and endings.
#include "core/etcd/translator.hpp"

#include "core/etcd/keys.hpp"

#include <algorithm>

namespace lockstep::etcd {

using holder::Answer;
using Verb = holder::Call::Verb;

void Translator::start(holder::Call call, LocalTime now) {
    const holder::CallId id = call.id;
    Task& task = tasks_.emplace(id, Task{std::move(call), now}).first->second;
    if (std::string complaint = complaint_about(task.call, settings_.client); !complaint.empty())
        return fail(task, {Problem::Invalid, std::move(complaint)});
    if (is_restored_ && task.call.verb != Verb::CloseSession) return refuse_after_restore(task);
    switch (task.call.verb) {
        case Verb::OpenSession:
            return open_session(task, now);
        case Verb::CloseSession:
            return close_session(task, now);
        case Verb::RenewSession:
        case Verb::Renew:
            return send(task, {.kind = Kind::KeepAlive, .lease = lease_.id}, now);
        case Verb::Acquire:
            return acquire(task, now);
        case Verb::Release:
            return release(task, now);
        case Verb::Watch:
            return look(task, now);
    }
}

void Translator::hang_up(holder::CallId id) {
    const auto task = tasks_.extract(id);
    if (task && task.mapped().open) end_request(task.mapped().open);
}

void Translator::tick(LocalTime now) {
    for (auto& [id, task] : tasks_) {
        if (now < task.due) continue;
        if (task.open)
            fail(task, {Problem::Silence, "the call timed out"});
        else
            look(task, now);
    }
    std::erase_if(streams_, [&](const auto& item) {
        if (now < item.second.needed_until) return false;
        end_request(item.second.id);
        return true;
    });
}

LocalTime Translator::wake_at() const {
    LocalTime first = LocalTime::never();
    for (const auto& [id, task] : tasks_) first = std::min(first, task.due);
    for (const auto& [subject, stream] : streams_) first = std::min(first, stream.needed_until);
    return first;
}

// Requests

void Translator::send(Task& task, Request request, LocalTime now) {
    task.request = std::move(request);
    task.has_logged_in = false;
    transmit(task, now);
}

/// Sends the task's request, or the login that it needs first.
void Translator::transmit(Task& task, LocalTime now) {
    const Duration patience = task.call.patience - task.call.wait;
    task.open = last_request_ = last_request_.next();
    task.sent = now;
    task.due = std::min(now + patience, task.began + task.call.patience);
    task.known_revision = revision_;
    task.login = login_.value_or("");
    task.is_logging_in = !settings_.user.empty() && !login_;
    traffic_.sendings.push_back(
        {task.open, task.call.server,
         task.is_logging_in
             ? Request{.kind = Kind::Login, .user = settings_.user, .password = settings_.password}
             : task.request,
         task.login, patience, !std::exchange(task.has_sent, true) && task.call.fresh,
         task.call.uses_session_connection()});
}

void Translator::end_request(RequestId id) {
    const auto is_it = [id](const Sending& sending) { return sending.id == id; };
    if (std::erase_if(traffic_.sendings, is_it) == 0) traffic_.hang_ups.push_back(id);
}

void Translator::on_response(RequestId id, const Response& response, LocalTime now) {
    const auto found =
        std::ranges::find_if(tasks_, [id](const auto& item) { return item.second.open == id; });
    if (found == tasks_.end()) return on_stream(id, response, now);
    Task& task = found->second;
    task.open = {};
    if (is_of_our_cluster(task, response) && !logs_in(task, response, now))
        take(task, response, now);
}

void Translator::take(Task& task, const Response& response, LocalTime now) {
    if (response.problem != Problem::None) return fail(task, response);
    switch (task.call.verb) {
        case Verb::OpenSession:
            return finish(task, {.kind = Answer::Kind::Yes,
                                 .session = std::to_string(response.lease),
                                 .cluster = response.cluster});
        case Verb::CloseSession:
        case Verb::Release:
            return finish(task, {.kind = Answer::Kind::Yes, .cluster = response.cluster});
        case Verb::RenewSession:
        case Verb::Renew:
            return on_renewal(task, response, now);
        case Verb::Acquire:
            return on_acquire(task, response, now);
        case Verb::Watch:
            return on_holder(task, response, now);
    }
}

/// Returns true if the response concerns the login, and has been dealt with.
bool Translator::logs_in(Task& task, const Response& response, LocalTime now) {
    if (task.is_logging_in) {
        if (response.problem != Problem::None && response.problem != Problem::HasNoLogins)
            return false;
        login_ = response.login;
        task.has_logged_in = true;
    } else if (response.problem != Problem::NeedsLogin || settings_.user.empty()) {
        return false;
    } else {
        if (login_ == task.login) login_.reset();  // otherwise another call has a newer one
        if (task.has_logged_in) return false;
    }
    transmit(task, now);
    return true;
}

/// Ends the call if it returns false. A restore keeps the cluster's id and may keep its term, so
/// only a revision that goes back shows it.
bool Translator::is_of_our_cluster(Task& task, const Response& response) {
    if (response.problem != Problem::None) return true;
    if (!task.call.cluster.empty() && response.cluster != task.call.cluster) {
        finish(task, {.kind = Answer::Kind::NotSent, .is_of_other_cluster = true},
               other_cluster_text);
        return false;
    }
    if (task.is_logging_in || !task.request.is_linearizable()) return true;
    if (std::exchange(cluster_, response.cluster) != response.cluster) {
        revision_ = 0;  // the machine has not chosen its cluster yet
        for (auto& [id, each] : tasks_) each.known_revision = 0;
    }
    is_restored_ = is_restored_ || response.revision < task.known_revision;
    revision_ = std::max(revision_, response.revision);
    if (is_restored_) refuse_after_restore(task);
    return !is_restored_;
}

// Endings

/// The restored cluster repeats tokens, so it counts as another one. Held locks are lost at once.
void Translator::refuse_after_restore(Task& task) {
    const bool renews = task.call.verb == Verb::RenewSession || task.call.verb == Verb::Renew;
    finish(
        task,
        {.kind = renews ? Answer::Kind::No : Answer::Kind::NotSent, .is_of_other_cluster = !renews},
        "etcd's revision has gone back, as after a restore without --bump-revision, so tokens "
        "can repeat; restart this client once the revision is above all earlier tokens");
}

void Translator::fail(Task& task, const Response& response) {
    using enum Answer::Kind;
    if (response.problem == Problem::NeedsLogin && settings_.user.empty())
        return finish(task, {Rejected},
                      "etcd demands a login; add --etcd-user and --etcd-password-file",
                      Problem::Denied);
    Answer answer{.has_changed_files = response.has_changed_files,
                  .may_be_of_proxy = response.problem == Problem::NoGateway,
                  .is_overloaded = response.is_overloaded};
    switch (response.problem) {
        case Problem::NotSent:
            answer.kind = NotSent;
            break;
        case Problem::BadCertificate:
            answer.kind = BadCertificate;
            break;
        case Problem::Silence:
            answer.kind = Silence;
            break;
        case Problem::NoLease:
            answer.kind = task.call.verb == Verb::Watch ? Unknown : No;
            break;
        case Problem::Denied:
        case Problem::NoGateway:
        case Problem::Invalid:
            answer.kind = Rejected;
            break;
        default:
            answer.kind = Unknown;
    }
    finish(task, std::move(answer), response.reason, response.problem);
}

void Translator::finish(Task& task, Answer answer, std::string reason, Problem problem) {
    using enum Answer::Kind;
    // An earlier request may have created the key. The machine withdraws only what is in doubt.
    if (task.call.verb == Verb::Acquire &&
        (answer.kind == NotSent || answer.kind == BadCertificate))
        answer.kind = Silence;
    // etcd's errors name no cluster.
    if (answer.decides() && answer.cluster.empty()) answer.cluster = task.call.cluster;
    if (task.open) end_request(std::exchange(task.open, {}));
    task.due = LocalTime::never();
    task.watched = {};
    task.ending = {task.call, std::move(answer), problem, std::move(reason)};
}

/// What an ending means for the state happens only here, because the machine never learns of the
/// ending of a call that it has hung up on.
std::optional<Ending> Translator::next_ending() {
    const auto found = std::ranges::find_if(
        tasks_, [](const auto& item) { return item.second.ending.has_value(); });
    if (found == tasks_.end()) return std::nullopt;
    Task task = std::move(tasks_.extract(found).mapped());
    const Answer& answer = task.ending->answer;  // NOLINT(bugprone-unchecked-optional-access)
    const bool is_yes = answer.kind == Answer::Kind::Yes;
    if (task.call.verb == Verb::OpenSession && is_yes)
        lease_ = {lease_in(answer.session), task.call.lease, task.sent};
    if (task.call.verb == Verb::Acquire && is_yes) {
        if (Place* const place = place_of(task)) place->state = Place::State::Granted;
    } else if (!task.key.empty() && (answer.decides() || answer.kind == Answer::Kind::Rejected)) {
        // The machine will not come back for this lock, even if another attempt has made a key.
        places_.erase(task.call.lock);
    }
    return std::move(task.ending);
}

}  // namespace lockstep::etcd
