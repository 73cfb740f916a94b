// Objects to what does not come: an answer, or the end of a grant.
//
// What a server can do by itself is judged on its own clock, whatever the faults are. What needs
// the cluster is judged from the end of the last fault.
#include "core/base/in_seconds.hpp"
#include "tools/adversary/http_checker.hpp"

#include <algorithm>

namespace lockstep::adversary::kinds {
const Promise answer_late{Http1, "answer-late", harms::unanswered,
                          "a call that its server has lost, or whose timeout does not fire"};
const Promise watch_wakes{Http1, "watch-wakes", harms::unwatched,
                          "a server that does not wake a watch when its own table changes"};
const Promise healthy_cluster_answers{Live2, "healthy-cluster-answers", harms::unserved,
                                      "a call that a server has lost, or holds back"};
const Promise waiter_not_told{
    Wake2, "waiter-not-told", harms::as_evidence,
    "a waiting call that its server does not wake, or does not try again, when "
    "the lock changes"};
const Promise ended_late{
    Time2, "ended-late", harms::as_evidence,
    "a leader whose timer for a lock delay is late or missing, or has no effect"};
const Promise grant_overdue{
    Live3, "grant-overdue", harms::as_evidence,
    "a leader that lets a grant last too long: its timer is set too late, is set "
    "again without a renewal, or has no effect"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

void HttpChecker::check_times(NodeId server, const node::Node& node, LocalTime clock) {
    Host& host = hosts_[server.value];
    if (stage_.now.time < host.next_look || node.wake_at() <= clock) return;
    host.next_look = stage_.now.time + stage_.soon() / 4;
    const node::Config& config = node.config();
    for (const std::size_t number : host.open) {
        const bool changes = calls_[number].changes_members();
        check_open(number, changes ? config.change_timeout : config.call_timeout, clock);
        if (stage_.serves_without_faults(server, stage_.now.time)) check_told(number);
    }
    for (std::size_t lock = 0; lock < models_.size(); ++lock)
        if (stage_.is_fault_free() && node.server(group_of(lock)).replica().leads())
            check_overdue(lock, server, clock);
}

void HttpChecker::check_open(std::size_t number, Duration timeout, LocalTime clock) {
    const HttpCall& call = calls_[number];
    const HttpCall::Fate& fate = call.fate;
    const LocalTime timed_out = fate.arrived + timeout;
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::answer_late, clock <= timed_out + call.wait + stage_.soon(),
        Clue({fmt::format("The call may wait for {}, and the server's timeout is {}.",
                          span_in_seconds(call.wait), span_in_seconds(timeout)),
              fate.sent}),
        "n{} has not answered call {} after {}, although it has run its timers", fate.server.value,
        cite_call(number + 1), span_in_seconds(clock - fate.arrived));
    if (call.verb != Verb::Watch) return;
    // Until its timeout, the watch may still be asking the leader how new an answer must be.
    const Shown& shown = hosts_[fate.server.value].locks[call.lock];
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::watch_wakes,
        shown.token == call.token || clock <= std::max(timed_out, shown.since) + stage_.soon(),
        Clue({models_[call.lock].clue().facts,
              shown.seen.step > fate.sent.step ? shown.seen : fate.sent}),
        "n{} has known for {} that the token of {} is {}, and has not told call {}, "
        "which watches token {}",
        fate.server.value, span_in_seconds(clock - std::max(fate.arrived, shown.since)),
        stage_.lock_text(call.lock), cite(shown.token), cite_call(number + 1), cite(call.token));
}

void HttpChecker::check_told(std::size_t number) {
    const HttpCall& call = calls_[number];
    const CallModel& model = models_[call.lock];
    const sim::SimTime from = std::max(call.fate.sent.time, stage_.fault_free_since);
    const Duration age = stage_.now.time - from;
    const bool waits = call.verb == Verb::Acquire || call.verb == Verb::Watch;
    if (call.changes_members() || age <= stage_.soon()) return;
    // A call waits for those that came to its server before it. Each of them must end in time.
    const auto was_just_ahead = [&](const HttpCall& other) {
        return other.fate.server == call.fate.server && other.verb == call.verb &&
               other.fate.answered && stage_.now.time - other.fate.answered->time <= stage_.soon();
    };
    if (!waits && std::any_of(calls_.begin(), calls_.begin() + static_cast<std::ptrdiff_t>(number),
                              was_just_ahead))
        return;
    LOCKSTEP_PROMISE_WITH(stage_, kinds::healthy_cluster_answers,
                          waits && age <= call.wait + stage_.soon(), Clue({"", call.fate.sent}),
                          "call {} has had no answer for {}, although the cluster is healthy",
                          cite_call(number + 1), span_in_seconds(age));
    const auto states = model.since(call.fate.sent.step);
    const auto is_news = [&](const CallModel::State& state) {
        if (call.verb == Verb::Watch) return state.token != call.token;
        const Grant* grant = find(call.lock, state.token);
        return grant == nullptr ? !state.taken
                                : model.call_for(*grant).fate.log_key == call.fate.log_key &&
                                      !model.is_revoked(*grant);
    };
    const auto old = std::find_if_not(states.rbegin(), states.rend(), is_news);
    if (old == states.rbegin()) return;
    // A fault may have lost the leader's wake-up. The waiter must still be told within a lease.
    const sim::SimTime since = old.base()->began.time;
    const Grant* grant = find(call.lock, model.now().token);
    const bool may_be_lost =
        call.verb == Verb::Acquire && call.fate.sent.time < stage_.fault_free_since;
    const Duration lease = grant == nullptr
                               ? stage_.settings.ttl * 3
                               : grants_[group_of(call.lock)].find(grant->session)->ttl;
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::waiter_not_told,
        stage_.now.time <=
            std::max(from + (may_be_lost ? lease : Duration()), since) + stage_.soon(),
        model.clue(call.fate.sent),
        "call {} still waits for {}, {} after it could have been answered, although "
        "the cluster is healthy",
        cite_call(number + 1), stage_.lock_text(call.lock),
        span_in_seconds(stage_.now.time - std::max(from, since)));
}

bool HttpChecker::may_renew(const HttpCall& call, const Grant& grant) const {
    if (!speaks_for(stage_, call, grant.label) || call.contradicts_itself) return false;
    const std::uint32_t group = group_of(grant.lock);
    if (call.verb == Verb::Renew) {
        const Grant* named = find(call.lock, call.token);
        return named != nullptr && group_of(call.lock) == group && named->session == grant.session;
    }
    if (call.verb == Verb::OpenSession) return !call.key.empty();
    if (call.verb == Verb::RenewSession) return call.session_in(group) == grant.session;
    if (call.verb != Verb::Acquire || group_of(call.lock) != group) return false;
    // A call that only waits must not keep the other locks of a client that may be dead.
    return std::ranges::any_of(grants_[group].grants_of(call.lock), [&](const Grant& own) {
        return own.session == grant.session &&
               models_[call.lock].call_for(own).fate.log_key == call.fate.log_key;
    });
}

/// `revocation` is the call that should have ended the grant by `due`, or null.
Clue HttpChecker::clue_of_overdue(const Grant& grant, const HttpCall* revocation,
                                  bool has_minimum_time, sim::SimTime due) const {
    const Duration lease = grants_[group_of(grant.lock)].find(grant.session)->ttl;
    Clue clue{fmt::format("The log granted it at {}, in session {}, with a lease of {}.",
                          time_text(grant.began.time), cite(grant.session), span_in_seconds(lease)),
              grant.began};
    const HttpCall* last = revocation;
    if (last == nullptr)
        for (const HttpCall& call : calls_)
            if (call.fate.status == 200 && may_renew(call, grant)) last = &call;
    if (last != nullptr && last->fate.answered && last->fate.answered->step >= grant.began.step) {
        clue.decided = *last->fate.answered;
        clue.facts += fmt::format(" It was {} at {}, by call {}.",
                                  last == revocation ? "revoked" : "last renewed",
                                  time_text(clue.decided.time), cite_call(last->fate.number));
    }
    if (stage_.fault_free_since > clue.decided.time)
        clue.facts += fmt::format(" The cluster has been healthy since {}.",
                                  time_text(stage_.fault_free_since));
    clue.facts += fmt::format(" So it should have ended by {}{}.", time_text(due),
                              has_minimum_time ? ", after the minimum times of its session" : "");
    // Such a call must not keep the other locks of its session.
    for (const HttpCall& call : calls_)
        if (call.verb == Verb::Acquire && !call.end() &&
            call.session_in(group_of(grant.lock)) == grant.session)
            clue.facts += fmt::format(" In the same session, call {} still waits for {}.",
                                      cite_call(call.fate.number), stage_.lock_text(call.lock));
    return clue;
}

void HttpChecker::check_overdue(std::size_t lock, NodeId leader, LocalTime clock) {
    const CallModel::State& state = models_[lock].now();
    const sim::SimTime now = stage_.now.time;
    const Grant* grant = find(lock, state.token);
    const GrantChecker& grants = grants_[group_of(lock)];
    if (grant == nullptr) {
        if (!state.taken) return;
        const Grant& last = grants.grants_of(lock).back();
        const sim::SimTime from =
            std::max(last.ended.value_or(stage_.now).time, stage_.fault_free_since);
        LOCKSTEP_PROMISE_WITH(stage_, kinds::ended_late, now <= from + last.delay + stage_.soon(),
                              Clue({fmt::format("It should last {}, after the expiry of token {}.",
                                                span_in_seconds(last.delay), cite(last.token)),
                                    last.ended.value_or(Moment())}),
                              "the lock delay of {} has lasted {} in a healthy cluster",
                              stage_.lock_text(lock), span_in_seconds(now - from));
        return;
    }
    const Duration lease = grants.find(grant->session)->ttl;
    sim::SimTime due = std::max(grant->began.time, stage_.fault_free_since) + lease;
    sim::SimTime revoked = sim::SimTime::never();
    const HttpCall* revocation = nullptr;
    for (const HttpCall& call : calls_) {
        const HttpCall::Fate& fate = call.fate;
        const sim::SimTime end =
            call.end().value_or(fate.arrived == LocalTime() ? fate.sent : stage_.now).time;
        if (end + lease > due && may_renew(call, *grant)) due = end + lease;
        if (call.lock == lock && fate.revoked == grant->token) {
            revoked = std::min(revoked, std::max(end, stage_.fault_free_since) + lease);
            if (revocation == nullptr) revocation = &call;
        }
    }
    const sim::SimTime lease_end = due;
    // A minimum time counts from when the leader's own table showed the grant, in this life. If it
    // ends early, a leader need not remember how much of the lease it had promised.
    for (std::size_t other = 0; other < models_.size(); ++other) {
        if (group_of(other) != group_of(lock)) continue;
        const Shown& shown = hosts_[leader.value].locks[other];
        for (const Grant& own : grants.grants_of(other)) {
            const Duration at_least = models_[other].call_for(own).at_least;
            if (own.session != grant->session || at_least.ns == 0) continue;
            const Duration age = shown.token == own.token ? clock - shown.since : Duration();
            due = std::max(due, own.ended ? own.ended->time + lease : now + (at_least - age));
        }
    }
    due = std::min(due, revoked);
    LOCKSTEP_PROMISE_WITH(
        stage_, kinds::grant_overdue, now <= due + stage_.soon(),
        clue_of_overdue(*grant, due == revoked ? revocation : nullptr, due > lease_end, due),
        "{} still holds {} with token {}, {} after its time is over, although the "
        "cluster is healthy",
        grant->label, stage_.lock_text(lock), cite(grant->token), span_in_seconds(now - due));
}

bool HttpChecker::is_idle() const {
    const auto has_work = [&](const Host& host) {
        return std::ranges::any_of(host.open, [&](std::size_t number) {
            const HttpCall& call = calls_[number];
            return call.verb != Verb::Watch || call.token != models_[call.lock].now().token;
        });
    };
    const auto is_taken = [](const CallModel& model) { return model.now().taken; };
    const auto has_promised = [&](const GrantChecker& checker) {
        return checker.promised_until() > stage_.now.time;
    };
    return std::ranges::none_of(hosts_, has_work) && std::ranges::none_of(models_, is_taken) &&
           std::ranges::none_of(grants_, has_promised);
}

}  // namespace lockstep::adversary
