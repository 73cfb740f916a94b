// Every answer that names a grant is a promise: the grant stays until its time has passed, unless
// its holder ends it, or an operator who has accepted the risk.
#include "core/base/in_seconds.hpp"
#include "properties/audit/audit_violation.hpp"
#include "scenarios/services/lockstepd/audit/http_audit.hpp"
#include "scenarios/services/lockstepd/scene.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace lockstep::kinds {
const ViolationKind revoked_grant_ends{
    Http1,
    "revoked-grant-ends",
    {.looks_like = "a revocation that is lost, or that a holder can outlast"}};
const ViolationKind only_holder_releases{
    Http1,
    "only-holder-releases",
    {.looks_like = "a request or timer that ends a grant for which it was not meant"}};
const ViolationKind revocation_waits{
    Http1,
    "revocation-waits",
    {.looks_like = "a revocation that does not wait for all the time that an answer has promised",
     .harm = harms::two_holders}};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {

/// A server cannot know how long a call was on its way. So the lease must last from the arrival.
void HttpAudit::promise(const Record& record, const Answer& answer, SessionId id) {
    const Claims::Session* session = scene_.claims.session(id);
    const auto closed = closed_later_.find(id);
    const bool not_ended_before =
        session != nullptr && session->ended >= record.received &&
        (closed == closed_later_.end() || closed->second >= record.received);
    LOCKSTEP_DEMAND(kinds::lease_lasts, not_ended_before, "{}, for a lease that was over",
                    told(record, answer));
    // A server may keep a margin for itself.
    const bool full_lease = answer.valid_for * 2 >= scene_.times.lease;
    LOCKSTEP_DEMAND(kinds::lease_lasts, full_lease, "{}, with validForMs {}", told(record, answer),
                    answer.valid_for.ns / million);
    promise_until(record, record.received + shrink(answer.valid_for, scene_.settings.drift_bound),
                  id);
}

void HttpAudit::promise_until(const Record& record, sim::SimTime until, SessionId id) {
    if (until > promises_[id].until) promises_[id] = {until, record.id};
    const Claims::Session& session = *scene_.claims.session(id);
    if (session.expired != sim::SimTime::never()) check_lease(id, session);
}

void HttpAudit::check_lease(SessionId id, const Claims::Session& session) {
    const auto promised = promises_.extract(id);
    if (promised.empty() || !scene_.weather.disks_honest() || !scene_.weather.clocks_sound())
        return;
    const Promise& promise = promised.mapped();
    const bool lease_lasted = session.expired >= promise.until;
    LOCKSTEP_DEMAND(kinds::lease_lasts, lease_lasted,
                    "a lease expired {} before the time that call {} was promised",
                    span_in_seconds(promise.until - session.expired), promise.by.value);
}

/// The answer says that the grant exists, and lasts for `lease`.
const Claim& HttpAudit::names(const Record& record, const Answer& answer, Grant grant,
                              Duration lease) {
    const Claim* claim = scene_.claims.grant(grant.first, grant.second);
    LOCKSTEP_DEMAND(kinds::grant_is_true, claim != nullptr && claim->ended >= record.received,
                    "{}, with token {}, whose grant had ended", told(record, answer),
                    grant.second.value);
    LOCKSTEP_DEMAND(kinds::told_grant_stays, claim->end != Claim::End::Withdrawn,
                    "{}, with token {}, whose grant was given back", told(record, answer),
                    grant.second.value);
    Promise& promised = told_[grant];
    const sim::SimTime until = record.received + shrink(lease, scene_.settings.drift_bound);
    if (lease.ns > 0 && until > promised.until) promised = {until, record.id};
    if (claim->end == Claim::End::Released) check_released(*claim);
    return *claim;
}

/// The answer tells the holder that it has a full lease.
void HttpAudit::confirms(const Record& record, const Answer& answer, Grant grant) {
    names(record, answer, grant, answer.valid_for);
    const auto revoked = revoked_.find(grant);
    LOCKSTEP_DEMAND(kinds::revoked_grant_ends,
                    revoked == revoked_.end() || revoked->second >= record.received,
                    "{}, with token {}, which an operator had revoked", told(record, answer),
                    grant.second.value);
}

void HttpAudit::check_listing(const Record& record, const Answer& answer) {
    const std::vector<SessionId> sessions = sessions_in(record.call.session);
    for (const auto& [name, token] : answer.locks) {
        const LockId lock = scene_.claims.lock_called(name);
        const Claim* claim = scene_.claims.grant(lock, token);
        const bool its_own = claim != nullptr && std::ranges::contains(sessions, claim->session);
        LOCKSTEP_DEMAND(kinds::http1_renewal_tells_truth, its_own,
                        "{}, with {}, which it has not got", told(record, answer), name);
        confirms(record, answer, {lock, token});
    }
    for (const SessionId id : sessions) {
        for (const Claim* claim : scene_.claims.session(id)->claims) {
            const std::pair grant(scene_.settings.locks[claim->lock.value - 1], claim->token);
            const bool listed = claim->granted >= record.received ||
                                (record.call.partial() && may_be_revoked(*claim)) ||
                                std::ranges::count(answer.locks, grant) == 1;
            LOCKSTEP_DEMAND(kinds::http1_renewal_tells_truth, listed, "{}, without {}",
                            told(record, answer), grant.first);
        }
    }
}

/// A read says for how long at least a lock has been held, and how much of its lease is left.
void HttpAudit::check_times(const Record& record, const Answer& answer) {
    const auto drift = scene_.settings.drift_bound;
    for (const Answer::Shown& shown : answer.shown) {
        const LockId lock = scene_.claims.lock_called(shown.name);
        if (!lock) continue;  // of a crowd
        const Claim& claim = names(record, answer, {lock, shown.token}, shown.left);
        if (shown.left.ns > 0)
            promise_until(record, record.received + shrink(shown.left, drift), claim.session);
        const Duration coarse = scene_.settings.timer_resolution;
        const bool held_so_long =
            claim.granted + shrink(shown.held_for, drift) <= record.answered + coarse;
        LOCKSTEP_DEMAND(kinds::reads_show_table, held_so_long || !scene_.weather.clocks_sound(),
                        "{}, but {} has not been held for {}", told(record, answer), shown.name,
                        span_in_seconds(shown.held_for));
    }
}

bool HttpAudit::may_be_revoked(const Call& renewal, sim::SimTime sent) const {
    if (renewal.verb != Verb::RenewSession || renewal.partial()) return false;
    const std::vector<SessionId> sessions = sessions_in(renewal.session);
    return std::ranges::any_of(revokes_, [&](const auto& item) {
        const Grant& grant = item.first.first;
        const Claim* claim = scene_.claims.grant(grant.first, grant.second);
        return claim != nullptr && item.second.unrefused > 0 && claim->ended >= sent &&
               std::ranges::contains(sessions, claim->session);
    });
}

bool HttpAudit::may_be_revoked(const Claim& claim) const {
    return std::ranges::any_of(std::initializer_list<bool>{false, true}, [&](bool at_once) {
        const auto found = revokes_.find({{claim.lock, claim.token}, at_once});
        return found != revokes_.end() && found->second.unrefused > 0;
    });
}

std::optional<sim::SimTime> HttpAudit::revoked_at(LockId lock, FencingToken token) const {
    const auto found = revoked_.find({lock, token});
    return found == revoked_.end() ? std::nullopt : std::optional(found->second);
}

void HttpAudit::check_released(const Claim& claim) {
    const Grant grant(claim.lock, claim.token);
    if (releases_[grant].unrefused > 0 || revokes_[{grant, true}].unrefused > 0) return;
    const std::string& lock = scene_.settings.locks[claim.lock.value - 1];
    LOCKSTEP_DEMAND(kinds::only_holder_releases, may_be_revoked(claim),
                    "{} (token {}) was released, but by no call of its holder", lock,
                    claim.token.value);
    scene_.hit("http-lock-revoked");
    const Promise& promised = told_[grant];
    LOCKSTEP_DEMAND(
        kinds::revocation_waits, claim.ended >= promised.until || !scene_.weather.clocks_sound(),
        "{} (token {}) was revoked {} before the time that call {} was promised", lock,
        claim.token.value, span_in_seconds(promised.until - claim.ended), promised.by.value);
}

void HttpAudit::check_revocation(const Record& record, const Answer& answer) {
    const Call& call = record.call;
    const Claim* claim = scene_.claims.grant(call.lock, call.token);
    if (claim == nullptr) return;
    if (answer.ok()) revoked_.emplace(Grant(call.lock, call.token), record.answered);
    const bool must_be_over = answer.status == 409 || (answer.ok() && call.at_once);
    LOCKSTEP_DEMAND(kinds::revoked_grant_ends, !must_be_over || claim->over(),
                    "{}, but token {} still holds the lock", told(record, answer),
                    call.token.value);
    if (claim->end == Claim::End::Released) check_released(*claim);
}

}  // namespace lockstep::services::lockstepd
