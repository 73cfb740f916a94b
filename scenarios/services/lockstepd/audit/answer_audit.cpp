// Compares what answers say with what the servers have applied.
#include "core/base/in_seconds.hpp"
#include "core/node/config.hpp"
#include "properties/audit/audit_violation.hpp"
#include "properties/audit/backup_audit.hpp"
#include "scenarios/services/lockstepd/audit/http_audit.hpp"
#include "scenarios/services/lockstepd/rude_settings.hpp"
#include "scenarios/services/lockstepd/scene.hpp"

#include <algorithm>
#include <iterator>
#include <string>
#include <vector>

namespace lockstep::kinds {
const ViolationKind one_place_for_a_key{
    Http1,
    "one-place-for-a-key",
    {.looks_like = "a repeated acquire that the service takes for a new one"}};
const ViolationKind waiter_keeps_place{
    Http1,
    "waiter-keeps-place",
    {.looks_like = "a wait that is ended, or not kept alive, although its caller still wants the "
                   "lock"}};
const ViolationKind refusal_is_true{
    Http1,
    "refusal-is-true",
    {.looks_like = "a refusal that does not come from the state of this lock during the call"}};
const ViolationKind release_is_true{
    Http1,
    "release-is-true",
    {.looks_like =
         "a release that is confirmed although the log has not ended this caller's grant"}};
const ViolationKind session_answer_is_true{
    Http1,
    "session-answer-is-true",
    {.looks_like = "an answer about a session that does not follow from the lock table"}};
const ViolationKind backup_covers_tokens{
    Http1,
    "backup-covers-tokens",
    {.looks_like = "a backup that is taken from a state which lacks earlier grants",
     .harm = harms::restore}};
const ViolationKind http1_operator_hears_truth{
    Http1,
    "operator-hears-truth",
    {.looks_like = "an answer about a change of members that does not follow from the committed "
                   "log"}};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {
namespace {

bool is_live(const Claim* claim) {
    return !claim->over();
}

}  // namespace

// What the table does

void HttpAudit::on_change(const Claim& claim) {
    if (!scene_.weather.disks_honest()) return;
    if (claim.end == Claim::End::Withdrawn && claim.token) scene_.hit("http-grant-withdrawn");
    judge(reporter_, [&] { check_claim(claim); });
}

void HttpAudit::on_expiry(SessionId id, const Claims::Session& session) {
    judge(reporter_, [&] { check_lease(id, session); });
}

void HttpAudit::check_claim(const Claim& claim) {
    const std::string& lock = scene_.settings.locks[claim.lock.value - 1];
    if (!claim.over()) {
        const bool somebody_asked = acquires_[claim.ask].unrefused > 0;
        LOCKSTEP_DEMAND(kinds::refusal_changes_nothing, somebody_asked,
                        "an acquire of {} took effect after it was refused", lock);
        const bool one_place_for_a_key =
            std::ranges::count_if(scene_.claims[claim.ask].claims, is_live) == 1;
        LOCKSTEP_DEMAND(kinds::one_place_for_a_key, one_place_for_a_key,
                        "one acquire of {} holds or waits twice", lock);
        const Duration least = shrink(quiet.in(scene_.settings), scene_.settings.drift_bound);
        const bool was_quiet = !scene_.weather.clocks_sound() || claim.began.ns >= least.ns;
        LOCKSTEP_DEMAND(kinds::restore_is_quiet, was_quiet,
                        "the restored cluster granted {} after {}", lock,
                        span_in_seconds({claim.began.ns}));
    } else if (claim.end == Claim::End::Released) {
        check_released(claim);
    } else if (claim.end == Claim::End::Withdrawn && claim.token) {
        const bool nobody_was_told = !told_.contains({claim.lock, claim.token});
        LOCKSTEP_DEMAND(kinds::told_grant_stays, nobody_was_told,
                        "{} (token {}) was given back after a caller had got it", lock,
                        claim.token.value);
        const bool nobody_can_be_told = !scene_.claims[claim.ask].has_key;
        LOCKSTEP_DEMAND(
            kinds::told_grant_stays, nobody_can_be_told,
            "{} (token {}) was given back, although a retry with its key could have got it", lock,
            claim.token.value);
    } else if (claim.end == Claim::End::Withdrawn) {
        const auto end = wait_ends_.find(claim.ask);
        const bool wait_was_over = end == wait_ends_.end() || !scene_.weather.clocks_sound() ||
                                   claim.ended + scene_.settings.timer_resolution >= end->second;
        LOCKSTEP_DEMAND(kinds::waiter_keeps_place, wait_was_over,
                        "a wait for {} left the queue, although a repeat with its key could go on",
                        lock);
    } else if (claim.end == Claim::End::WithSession && !claim.token) {
        check_lost_place(claim);
    }
}

/// The server of a waiting call keeps the waiter's lease alive.
void HttpAudit::check_lost_place(const Claim& claim) {
    const sim::SimTime since = std::max(claim.began, claim.ended - longest_lease_);
    if (crowded_at_ >= since || !scene_.weather.healthy_since(since) ||
        scene_.times.lease < scene_.times.request * 4)
        return;
    for (const auto& [id, record] : calls_) {
        const bool place_kept = record.call.ask != claim.ask || !record.call.session.empty() ||
                                !record.server || record.hung_up || record.received > claim.began ||
                                !scene_.serves_all(record.server);
        LOCKSTEP_DEMAND(kinds::waiter_keeps_place, place_kept,
                        "call {} lost its place in the queue, beside a healthy cluster", id.value);
    }
}

// What answers say

void HttpAudit::check_content(const Record& record, const Answer& answer, Duration took) {
    const Verb verb = record.call.verb;
    const bool refused = !answer.ok() && !answer.unknown() && !record.hung_up;
    for (Causes* causes : causes_of(record.call)) {
        if (answer.ok()) ++causes->successes;
        if (refused) --causes->unrefused;
    }
    if (refused) check_no_effect(record.call);
    if (verb == Verb::Revoke) check_revocation(record, answer);
    if (verb == Verb::Acquire && !record.hung_up)
        answer.ok() ? check_grant(record, answer) : check_refusal(record, answer, took);
    if (verb == Verb::Release) check_release(record, answer);
    if (answer.failed()) return;
    if (verb == Verb::Renew) check_renewal(record, answer);
    if (verb == Verb::Open || verb == Verb::RenewSession || verb == Verb::Close)
        check_session(record, answer);
    if (verb == Verb::Show) check_shown(record, answer);
    if (verb == Verb::Watch) check_watch(record, answer, took);
    if (verb == Verb::List) check_list(record, answer);
    if (verb == Verb::Show || verb == Verb::List) check_times(record, answer);
    if (verb == Verb::Backup) check_backup(record, answer);
    if (verb == Verb::Change) check_change(record, answer);
}

void HttpAudit::check_grant(const Record& record, const Answer& answer) {
    const Claim* claim = scene_.claims.grant(record.call.lock, answer.token);
    const bool own_token = claim != nullptr && claim->ask == record.call.ask;
    LOCKSTEP_DEMAND(kinds::grant_is_true, own_token,
                    "{}, with token {}, which was not granted to this caller", told(record, answer),
                    answer.token.value);
    confirms(record, answer, {claim->lock, claim->token});
    promise(record, answer, claim->session);
}

void HttpAudit::check_refusal(const Record& record, const Answer& answer, Duration took) {
    const Call& call = record.call;
    const bool has_claim = std::ranges::any_of(scene_.claims[call.ask].claims, [&](auto* claim) {
        return !claim->over() && !may_be_revoked(*claim);
    });
    const bool nothing_left_behind = !has_claim || acquires_[call.ask].unrefused > 0;
    LOCKSTEP_DEMAND(kinds::refusal_changes_nothing, nothing_left_behind,
                    "{}, but the acquire holds or waits", told(record, answer));
    if (answer.status != 409) return;

    const Claims::Lock& lock = scene_.claims[call.lock];
    const bool was_taken = lock.holder() != nullptr || lock.delayed ||
                           lock.changed >= record.received || session_over(call);
    LOCKSTEP_DEMAND(kinds::refusal_is_true, was_taken, "{}, but the lock was free",
                    told(record, answer));
    const bool waited =
        took >= call.wait || !call.session.empty() || servers_[record.server.value].leaving;
    LOCKSTEP_DEMAND(kinds::wait_lasts, waited, "{}, before waitMs was over", told(record, answer));
}

/// Returns the grant that the call names, if it has the holder's clientId.
const Claim* HttpAudit::own_grant(const Call& call) const {
    const Claim* claim = scene_.claims.grant(call.lock, call.token);
    return claim != nullptr && scene_.claims[claim->ask].client == call.client ? claim : nullptr;
}

void HttpAudit::check_renewal(const Record& record, const Answer& answer) {
    const Claim* claim = own_grant(record.call);
    const bool truthful = answer.ok()
                              ? claim != nullptr && claim->ended >= record.received
                              : claim == nullptr || claim->over() || may_be_revoked(*claim) ||
                                    closed_later_.contains(claim->session);
    LOCKSTEP_DEMAND(kinds::http1_renewal_tells_truth, truthful, "{}, for token {}",
                    told(record, answer), record.call.token.value);
    if (!answer.ok()) return;
    confirms(record, answer, {claim->lock, claim->token});
    promise(record, answer, claim->session);
}

void HttpAudit::check_release(const Record& record, const Answer& answer) {
    const Claim* claim = own_grant(record.call);
    const Causes& causes = releases_[{record.call.lock, record.call.token}];
    const bool released = claim != nullptr && claim->end == Claim::End::Released;
    if (answer.ok()) {
        const bool released_by_it =
            released && claim->ended >= record.received && causes.successes == 1;
        LOCKSTEP_DEMAND(kinds::release_is_true, released_by_it, "{}, but released nothing",
                        told(record, answer));
        return;
    }
    const bool not_released_by_it = !released || causes.unrefused > 0 || may_be_revoked(*claim);
    LOCKSTEP_DEMAND(kinds::refusal_changes_nothing, not_released_by_it, "{}, but released the lock",
                    told(record, answer));
    const bool was_not_held = answer.status != 409 || claim == nullptr || claim->over();
    LOCKSTEP_DEMAND(kinds::refusal_is_true, was_not_held, "{}, but the caller holds the lock",
                    told(record, answer));
}

bool HttpAudit::session_over(const Call& call) const {
    return std::ranges::any_of(sessions_in(call.session), [this](SessionId id) {
        const Claims::Session* session = scene_.claims.session(id);
        return session == nullptr || session->ended != sim::SimTime::never() ||
               closed_later_.contains(id);
    });
}

void HttpAudit::check_session(const Record& record, const Answer& answer) {
    const Call& call = record.call;
    if (call.verb == Verb::Open && !answer.ok()) return;
    if (call.verb == Verb::Close) return check_close(record, answer);
    if (!answer.ok()) {
        LOCKSTEP_DEMAND(kinds::session_answer_is_true,
                        session_over(call) || may_be_revoked(call, record.received),
                        "{}, but the session lives", told(record, answer));
        return;
    }
    if (call.verb == Verb::Open) {
        const std::pair opener(record.caller, call.key);
        const bool one_opener = openers_.emplace(answer.session, opener).first->second == opener;
        LOCKSTEP_DEMAND(kinds::session_answer_is_true, one_opener,
                        "{}, with the session of another call", told(record, answer));
    }
    for (const SessionId id : sessions_in(call.verb == Verb::Open ? answer.session : call.session))
        promise(record, answer, id);
    if (call.verb == Verb::RenewSession) check_listing(record, answer);
}

void HttpAudit::check_close(const Record& record, const Answer& answer) {
    if (record.call.after_at_least) {  // WrapperRun judges when its grant ends
        for (const SessionId id : sessions_in(record.call.session))
            closed_later_[id] = std::min(closed_later_[id], record.answered);
        return;
    }
    bool closed_any = false;
    for (const SessionId id : sessions_in(record.call.session)) {
        const Claims::Session* session = scene_.claims.session(id);
        if (session == nullptr && scene_.claims.sweeps() > 0) return;  // it ended long ago
        const bool over_in_every_shard =
            session != nullptr && session->ended != sim::SimTime::never();
        LOCKSTEP_DEMAND(kinds::session_answer_is_true, over_in_every_shard,
                        "{}, but the session lives", told(record, answer));
        closed_any = closed_any || session->expired == sim::SimTime::never();
    }
    const bool another_call_may_have = !answer.ok() && close_calls_[record.call.session] > 1;
    LOCKSTEP_DEMAND(kinds::session_answer_is_true,
                    closed_any == answer.ok() || another_call_may_have, "{}", told(record, answer));
}

void HttpAudit::check_shown(const Record& record, const Answer& answer) {
    const Claims& claims = scene_.claims;
    const Claim* shown = claims.grant(record.call.lock, answer.token);
    const bool held_meanwhile =
        !answer.held ||
        (shown != nullptr && shown->ended >= record.received &&
         claims[shown->ask].client == answer.holder && answer.valid_for >= scene_.times.lease &&
         answer.valid_for <= longest_lease_);
    LOCKSTEP_DEMAND(kinds::reads_show_table, held_meanwhile, "{}, with an earlier holder",
                    told(record, answer));
    check_value(record, answer);
    const Claims::Lock& lock = claims[record.call.lock];
    if (lock.changed >= record.received) return;
    std::vector<std::string> waiters;
    std::ranges::transform(lock.queue, std::back_inserter(waiters),
                           [&](const Claim* claim) { return claims[claim->ask].client; });
    const bool shows_the_table =
        shown == lock.holder() && answer.waiter_count == waiters.size() &&
        std::equal(answer.waiters.begin(), answer.waiters.end(), waiters.begin());
    LOCKSTEP_DEMAND(kinds::reads_show_table, shows_the_table, "{}, with another holder or queue",
                    told(record, answer));
}

void HttpAudit::check_list(const Record& record, const Answer& answer) {
    const Call& call = record.call;
    const std::vector<std::string>& listed = answer.listed;
    const auto wanted = [&](const std::string& name) {
        return name.starts_with(call.prefix) && name > call.after && name != node::quiet_lock;
    };
    const bool one_page = std::ranges::is_sorted(listed) && std::ranges::all_of(listed, wanted) &&
                          listed.size() <= call.limit && (!answer.more || !listed.empty());
    LOCKSTEP_DEMAND(kinds::reads_show_table, one_page, "{}, with a wrong page",
                    told(record, answer));
    LockId id;
    std::size_t may_follow = crowds.in(scene_.settings) && call.prefix.empty() ? 1 : 0;
    for (const std::string& name : scene_.settings.locks) {
        const Claims::Lock& lock = scene_.claims[id = id.next()];
        if (!wanted(name)) continue;
        const bool changed = lock.changed >= record.received;
        const bool taken = lock.holder() != nullptr || lock.delayed;
        if (answer.more && name > listed.back()) {
            may_follow += changed || taken ? 1 : 0;
            continue;
        }
        const auto found =
            std::ranges::find(answer.locks, name, &std::pair<std::string, FencingToken>::first);
        const FencingToken token = found == answer.locks.end() ? FencingToken() : found->second;
        const bool lists_the_table =
            changed ||
            (std::ranges::count(listed, name) == (taken ? 1 : 0) &&
             token == (lock.holder() != nullptr ? lock.holder()->token : FencingToken()));
        LOCKSTEP_DEMAND(kinds::reads_show_table, lists_the_table, "{}, and is wrong about {}",
                        told(record, answer), name);
    }
    LOCKSTEP_DEMAND(kinds::reads_show_table, !answer.more || may_follow > 0,
                    "{}, and promises more", told(record, answer));
}

/// After a restore, tokens begin above the backup's.
void HttpAudit::check_backup(const Record& record, const Answer& answer) const {
    for (LockId id(1); id.value <= scene_.settings.locks.size(); id = id.next())
        for (const Claim* claim : scene_.claims[id].grants)
            LOCKSTEP_DEMAND(kinds::backup_covers_tokens,
                            claim->granted >= record.received || claim->token <= answer.token,
                            "{}, without token {}", told(record, answer), claim->token.value);
}

void HttpAudit::check_change(const Record& record, const Answer& answer) {
    using events::ChangeKind;
    const raft::Change& change = record.call.change;
    const bool joins = change.kind == ChangeKind::AddLearner;
    const NodeId server = joins && answer.ok() ? answer.member : change.server;
    const Standing is = scene_.standing_of(server);
    if (!answer.ok()) {
        // A deposed leader may refuse a change. So the reason need only have been true at some
        // time.
        const bool always_voted = scene_.groups[0].first.votes(server) && !is.removed;
        LOCKSTEP_DEMAND(
            kinds::http1_operator_hears_truth, change.kind != ChangeKind::Promote || !always_voted,
            "{}, but server {} has always been a voter", told(record, answer), server.value);
        return;
    }
    bool done = is.member_of > 0 || is.removed;
    if (joins) {
        // The run follows only members for which it has a process.
        const bool everywhere = is.member_of == scene_.groups.size() || is.removed ||
                                server.value > scene_.settings.servers.size();
        done =
            everywhere && !record.call.idle && scene_.addresses.contains({server, change.address});
    }
    if (change.kind == ChangeKind::Promote) done = done && is.voter_of == is.member_of;
    if (change.kind == ChangeKind::Remove)
        done = is.removed && (is.member_of == 0 || record.joining);
    LOCKSTEP_DEMAND(kinds::http1_operator_hears_truth, done, "{}, but `{} {}` is not done",
                    told(record, answer), events::to_string(change.kind), server.value);
}

}  // namespace lockstep::services::lockstepd
