// A watch names a holder that the lock had during the call, with its value, and does so soon.
#include "core/base/in_seconds.hpp"
#include "properties/audit/audit_violation.hpp"
#include "scenarios/services/lockstepd/audit/http_audit.hpp"
#include "scenarios/services/lockstepd/scene.hpp"

#include <algorithm>

namespace lockstep::kinds {
const ViolationKind grant_carries_its_value{
    Http1,
    "grant-carries-its-value",
    {.looks_like = "a value or holder that is lost or mixed up between an acquire and its grant"}};
const ViolationKind watch_is_current{
    Http1,
    "watch-is-current",
    {.looks_like = "a watch that is answered from a state which was out of date when it began"}};
const ViolationKind watch_wakes{
    Http1,
    "watch-wakes",
    {.looks_like = "a server that does not wake a watch when the holder changes"}};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {
namespace {

/// The last moment at which this token, or nobody for zero, held the lock. Never, if that lasts.
sim::SimTime last_true(const Claims::Lock& lock, FencingToken token) {
    sim::SimTime next_grant = sim::SimTime::never();
    for (std::size_t place = lock.grants.size(); place-- > 0;) {
        const Claim& claim = *lock.grants[place];
        if (token == claim.token) return claim.ended;
        // Several entries can be applied at one moment.
        if (!token && claim.over() &&
            (claim.ended < next_grant || lock.grants[place + 1]->began == next_grant))
            return next_grant;
        next_grant = claim.granted;
    }
    return token ? sim::SimTime{-1} : next_grant;
}

}  // namespace

void HttpAudit::check_value(const Record& record, const Answer& answer) {
    const Claim* claim = scene_.claims.grant(record.call.lock, answer.token);
    if (claim == nullptr) return;
    const auto given = values_.find(claim->ask);
    LOCKSTEP_DEMAND(kinds::grant_carries_its_value,
                    scene_.claims[claim->ask].client == answer.holder &&
                        answer.value == (given == values_.end() ? "" : given->second),
                    "{}, with holder {} and value \"{}\", which token {} does not have",
                    told(record, answer), answer.holder, answer.value, answer.token.value);
}

void HttpAudit::check_watch(const Record& record, const Answer& answer, Duration took) {
    const Call& call = record.call;
    const Claims::Lock& lock = scene_.claims[call.lock];
    LOCKSTEP_DEMAND(kinds::watch_is_current,
                    answer.ok() && last_true(lock, answer.token) >= record.received,
                    "{}, with token {}, which was out of date before the call",
                    told(record, answer), answer.token.value);
    check_value(record, answer);
    const bool changed = answer.token != call.token;
    LOCKSTEP_DEMAND(kinds::wait_lasts, answer.changed == changed && (changed || took >= call.wait),
                    "{}, but neither the holder had changed nor was waitMs over",
                    told(record, answer));
    const sim::SimTime change = std::max(last_true(lock, call.token), record.received);
    if (changed && change > record.received) scene_.hit("http-watch-woken");
    const Duration enough = scene_.times.request * 4 + scene_.settings.election_max * 2;
    const sim::SimTime lately = record.answered - enough;
    const bool healthy = scene_.weather.healthy_since(lately) && scene_.serves_all(record.server) &&
                         !was_crowded_since(lately);
    LOCKSTEP_DEMAND(kinds::watch_wakes, !healthy || change >= lately,
                    "{}, only {} after the holder had changed", told(record, answer),
                    span_in_seconds(record.answered - change));
}

}  // namespace lockstep::services::lockstepd
