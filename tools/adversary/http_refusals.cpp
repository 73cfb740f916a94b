// Judges refusals: the reason of each must have been true at some time of the call.
#include "core/base/in_seconds.hpp"
#include "tools/adversary/client_checker.hpp"
#include "tools/adversary/http_checker.hpp"
#include "tools/adversary/scale.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::adversary::kinds {
const Promise owner_refused{Keep1, "owner-refused", harms::refused,
                            "a wrong check of who owns a grant or session"};
const Promise limit_not_reached{Grant2, "limit-not-reached", harms::refused,
                                "a limit that counts too much"};
const Promise limit_of_empty_table{Grant2, "limit-of-empty-table", harms::refused,
                                   "a limit that still counts what has ended"};
const Promise upgrade_forgotten{Live2, "upgrade-forgotten", harms::unserved,
                                "a server that forgets that all members have been upgraded"};
const Promise healthy_cluster_serves{Live2, "healthy-cluster-serves", harms::unserved,
                                     "a server that fails a call which the cluster could serve"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

void HttpChecker::on_conflict(const HttpCall& call) {
    if (call.verb == Verb::Acquire) return on_taken(call);
    if (call.verb == Verb::RenewSession) {
        bool has_revoked_lock = false;
        for (std::size_t lock = 0; lock < models_.size() && !call.partial; ++lock)
            for (const Grant& grant : grants_[group_of(lock)].grants_of(lock))
                has_revoked_lock =
                    has_revoked_lock ||
                    (grant.session == call.session_in(group_of(lock)) &&
                     !grant.ended_before(call.fate.sent.step) && models_[lock].is_revoked(grant));
        LOCKSTEP_PROMISE(stage_, kinds::live_session_denied, has_revoked_lock || is_over(call),
                         "{} is told that session {} is over, but the committed log has not ended "
                         "it",
                         label_of(call), call.session);
    }
    if (call.verb == Verb::CloseSession)
        LOCKSTEP_PROMISE(stage_, kinds::live_session_denied, is_over(call),
                         "{} cannot close session {}, which the committed log has not ended",
                         label_of(call), call.session);
    if (call.verb == Verb::Revoke) {
        const auto is_other = [&](const CallModel::State& state) {
            return !state.token || (call.token && state.token != call.token);
        };
        LOCKSTEP_PROMISE(
            stage_, kinds::live_grant_denied,
            std::ranges::any_of(models_[call.lock].since(call.fate.sent.step), is_other),
            "{} {} finds no grant, although it lasted during the whole call", call.method,
            call.target);
    }
    // A 409 tells a holder to stop working, so its grant must be over.
    if (call.verb != Verb::Renew && call.verb != Verb::Release) return;
    const Grant* grant = find(call.lock, call.token);
    if (grant == nullptr || !speaks_for(stage_, call, grant->label) ||
        grant->began.step > call.fate.sent.step)
        return;
    const CallModel& model = models_[call.lock];
    LOCKSTEP_PROMISE(stage_, kinds::live_grant_denied,
                     grant->ended || model.is_revoked(*grant) ||
                         (call.verb == Verb::Renew && model.is_closed(grant->session, true)),
                     "{} is told that it does not hold {} with token {}, but the committed log has "
                     "not ended this grant",
                     caller_text(stage_, call), stage_.lock_text(call.lock), cite(call.token));
}

void HttpChecker::on_taken(const HttpCall& call) {
    if (call.fate.hung_up || call.fate.stopped || (!call.session.empty() && is_over(call))) return;
    const auto states = models_[call.lock].since(call.fate.sent.step);
    LOCKSTEP_PROMISE(stage_, kinds::free_lock_refused,
                     std::ranges::any_of(states, &CallModel::State::taken),
                     "{} is told that {} is held, but it was free during the whole call",
                     caller_text(stage_, call), stage_.lock_text(call.lock));
    // A session's second acquire of a lock does not wait.
    const SessionId session = call.session_in(group_of(call.lock));
    const auto has_session = [&](const CallModel::State& state) {
        const Grant* grant = find(call.lock, state.token);
        return (grant != nullptr && grant->session == session) ||
               std::ranges::contains(state.queue, session, &CallModel::Place::session);
    };
    const auto is_rival = [&](const HttpCall& other) {
        return other.verb == Verb::Acquire && other.lock == call.lock &&
               other.session_in(group_of(call.lock)) == session &&
               other.fate.log_key != call.fate.log_key;
    };
    if (session && std::ranges::any_of(states, has_session) &&
        std::ranges::any_of(calls_, is_rival))
        return;
    const Duration took = stage_.now.time - call.fate.sent.time;
    LOCKSTEP_PROMISE(stage_, kinds::wait_too_short, took >= call.wait,
                     "{} is refused {} after {}, but it wants to wait for {}",
                     caller_text(stage_, call), stage_.lock_text(call.lock), span_in_seconds(took),
                     span_in_seconds(call.wait));
}

/// A success of such a call fails the checks of its grant or session, as that of any stranger does.
void HttpChecker::on_trespass(const HttpCall& call, const node::Response& response) {
    const Grant* grant = call.token ? find(call.lock, call.token) : nullptr;
    const Lease* lease = call.session.empty() ? nullptr : grants_.front().find(call.session_in(0));
    const bool is_own = grant != nullptr
                            ? speaks_for(stage_, call, grant->label)
                            : lease != nullptr && speaks_for(stage_, call, lease->label);
    LOCKSTEP_PROMISE(
        stage_, kinds::owner_refused,
        binds_holders(stage_) && !is_own && !response.trespass.empty(),
        "{} {} of {} gets 403, although it is about its own lock, or without a line for the log",
        call.method, call.target, label_of(call));
}

void HttpChecker::on_failure(const HttpCall& call) {
    const auto& limits = stage_.settings.limits;
    if (call.fate.status == 429) {
        // Each call makes at most one session, wait or grant.
        LOCKSTEP_PROMISE(
            stage_, kinds::limit_not_reached,
            std::min({limits.sessions, limits.waiters, limits.locks_per_session}) < calls_.size() ||
                table_bytes.in(stage_.settings) > 0,
            "{} {} is refused for a limit that so few calls cannot reach", call.method,
            call.target);
        const auto was_empty = [&call](const std::optional<std::uint64_t>& since) {
            return since && *since < call.fate.sent.step;
        };
        LOCKSTEP_PROMISE(stage_, kinds::limit_of_empty_table,
                         !stage_.serves_without_faults(call.fate.server, call.fate.sent.time) ||
                             !std::ranges::all_of(empty_since_, was_empty),
                         "{} {} is refused for a limit, although there was no session or lock "
                         "during the whole call",
                         call.method, call.target);
        return;
    }
    // A server remembers that all members have a release with watches.
    const auto was_watch_here = [&](const HttpCall& other) {
        return other.verb == Verb::Watch && other.fate.server == call.fate.server &&
               other.succeeded_before(call.fate.sent.step);
    };
    LOCKSTEP_PROMISE(stage_, kinds::upgrade_forgotten,
                     call.fate.status != 501 || std::ranges::none_of(calls_, was_watch_here),
                     "{} {} gets 501, although n{} has served a watch before", call.method,
                     call.target, call.fate.server.value);
    const auto overlaps = [&](const HttpCall& other) {
        return &other != &call && other.fate.arrived != LocalTime() &&
               other.end().value_or(stage_.now).step > call.fate.sent.step;
    };
    const bool may_overload =
        std::cmp_less_equal(limits.pending, std::ranges::count_if(calls_, overlaps));
    // A session can end, or meet a limit, in one shard only. It can also end just when a repeated
    // opening has found it.
    const bool has_steps = grants_.size() > 1
                               ? call.verb >= Verb::OpenSession && call.verb <= Verb::CloseSession
                               : call.verb == Verb::OpenSession && !call.key.empty();
    const bool may_be_partial = has_steps && call.fate.status == 504;
    // Watches need to know the release of every member.
    const bool may_lack_release = call.fate.status == 501 && stage_.has_unstarted_member();
    LOCKSTEP_PROMISE(stage_, kinds::healthy_cluster_serves,
                     !stage_.serves_without_faults(call.fate.server, call.fate.sent.time) ||
                         call.fate.hung_up || may_lack_release || may_overload || may_be_partial,
                     "{} {} gets {}, although the cluster has been healthy during the whole call",
                     call.method, call.target, call.fate.status);
}

}  // namespace lockstep::adversary
