// Compares what answers say with what the servers have applied.
#include "core/base/assert.hpp"
#include "core/node/config.hpp"
#include "scenarios/services/lockstepd/http_audit.hpp"
#include "scenarios/services/lockstepd/scene.hpp"

#include <algorithm>
#include <charconv>
#include <iterator>
#include <string>
#include <vector>

namespace lockstep::services::lockstepd {
namespace {

/// A sessionId lists the table's session in each group.
std::vector<SessionId> sessions_in(std::string_view id) {
    std::vector<SessionId> sessions;
    for (std::size_t at = 0; at < id.size();) {
        const char* end =
            std::from_chars(id.data() + at, id.data() + id.size(), sessions.emplace_back().value)
                .ptr;
        at = static_cast<std::size_t>(end - id.data()) + 1;
    }
    return sessions;
}

bool is_live(const Claim* claim) {
    return !claim->over();
}

}  // namespace

// What the table does

void HttpAudit::on_change(const Claim& claim) {
    if (!scene_.weather.disks_honest()) return;
    const std::string& lock = scene_.settings.locks[claim.lock.value - 1];
    if (!claim.over()) {
        const bool somebody_asked = acquires_[claim.ask].unrefused > 0;
        LOCKSTEP_ASSERT(somebody_asked, "an acquire of {} took effect after it was refused", lock);
        const bool one_place_for_a_key =
            std::ranges::count_if(scene_.claims[claim.ask].claims, is_live) == 1;
        LOCKSTEP_ASSERT(one_place_for_a_key, "one acquire of {} holds or waits twice", lock);
        const Duration least = shrink(quiet.in(scene_.settings), scene_.settings.drift_bound);
        const bool was_quiet = !scene_.weather.clocks_sound() || claim.began.ns >= least.ns;
        LOCKSTEP_ASSERT(was_quiet, "the restored cluster granted {} after {} ms", lock,
                        claim.began.ns / million);
    } else if (claim.end == Claim::End::Released) {
        const bool holder_asked = releases_[{claim.lock, claim.token}].unrefused > 0;
        LOCKSTEP_ASSERT(holder_asked, "{} (token {}) was released, but by no call of its holder",
                        lock, claim.token.value);
    } else if (claim.end == Claim::End::Withdrawn && claim.token) {
        const bool nobody_was_told = !told_.contains({claim.lock, claim.token});
        LOCKSTEP_ASSERT(nobody_was_told, "{} (token {}) was given back after a caller had got it",
                        lock, claim.token.value);
        const bool nobody_can_be_told = !scene_.claims[claim.ask].has_key;
        LOCKSTEP_ASSERT(
            nobody_can_be_told,
            "{} (token {}) was given back, although a retry with its key could have got it", lock,
            claim.token.value);
        scene_.hit("http-grant-withdrawn");
    } else if (claim.end == Claim::End::WithSession && !claim.token) {
        check_lost_place(claim);
    }
}

/// The server of a waiting call keeps the waiter's lease alive.
void HttpAudit::check_lost_place(const Claim& claim) {
    if (crowded_at_ >= claim.began || !scene_.weather.healthy_since(claim.began) ||
        scene_.times.lease < scene_.times.request * 4)
        return;
    for (const auto& [id, record] : calls_) {
        const bool place_kept = record.call.ask != claim.ask || !record.call.session.empty() ||
                                !record.server || record.hung_up || record.received > claim.began ||
                                !scene_.serves_all(record.server);
        LOCKSTEP_ASSERT(place_kept, "call {} lost its place in the queue, beside a healthy cluster",
                        id.value);
    }
}

void HttpAudit::on_expiry(SessionId id, const Claims::Session& session) {
    const auto promised = promises_.extract(id);
    if (promised.empty() || !scene_.weather.disks_honest() || !scene_.weather.clocks_sound())
        return;
    const Promise& promise = promised.mapped();
    const bool lease_lasted = session.expired >= promise.until;
    LOCKSTEP_ASSERT(lease_lasted, "a lease expired {} us before the validForMs of call {} was over",
                    (promise.until - session.expired).ns / 1'000, promise.by.value);
}

// What answers say

void HttpAudit::check_content(const Record& record, const Answer& answer, Duration took) {
    const Verb verb = record.call.verb;
    if (Causes* causes = causes_of(record.call)) {
        if (answer.ok()) ++causes->successes;
        if (!answer.ok() && !answer.unknown() && !record.hung_up) --causes->unrefused;
    }
    if (verb == Verb::Acquire && !record.hung_up)
        answer.ok() ? check_grant(record, answer) : check_refusal(record, answer, took);
    if (verb == Verb::Release) check_release(record, answer);
    if (answer.failed()) return;
    if (verb == Verb::Renew) check_renewal(record, answer);
    if (verb == Verb::Open || verb == Verb::RenewSession || verb == Verb::Close)
        check_session(record, answer);
    if (verb == Verb::Show) check_shown(record, answer);
    if (verb == Verb::List) check_list(record, answer);
    if (verb == Verb::Backup) check_backup(record, answer);
    if (verb == Verb::Change)
        answer.ok() ? check_change(record, answer) : check_unchanged(record, answer, took);
}

/// A server cannot know how long a call was on its way. So the lease must last from the arrival.
void HttpAudit::promise(const Record& record, const Answer& answer, SessionId id) {
    const Claims::Session* session = scene_.claims.session(id);
    const bool not_ended_before = session != nullptr && session->ended >= record.received;
    LOCKSTEP_ASSERT(not_ended_before, "{}, for a lease that was over", told(record, answer));
    const bool full_lease = answer.valid_for >= scene_.times.lease;
    LOCKSTEP_ASSERT(full_lease, "{}, with validForMs {}", told(record, answer),
                    answer.valid_for.ns / million);
    const sim::SimTime until =
        record.received + shrink(answer.valid_for, scene_.settings.drift_bound);
    if (until > promises_[id].until) promises_[id] = {until, record.id};
    if (session->expired != sim::SimTime::never()) on_expiry(id, *session);
}

void HttpAudit::check_grant(const Record& record, const Answer& answer) {
    const Claim* claim = scene_.claims.grant(record.call.lock, answer.token);
    const bool own_token = claim != nullptr && claim->ask == record.call.ask;
    LOCKSTEP_ASSERT(own_token, "{}, with token {}, which was not granted to this caller",
                    told(record, answer), answer.token.value);
    const bool grant_lasts = claim->ended >= record.received && claim->end != Claim::End::Withdrawn;
    LOCKSTEP_ASSERT(grant_lasts, "{}, with token {}, whose grant had ended", told(record, answer),
                    answer.token.value);
    promise(record, answer, claim->session);
    told_.emplace(claim->lock, claim->token);
    count_grant(record, *claim);
}

void HttpAudit::count_grant(const Record& record, const Claim& claim) {
    if (record.server != scene_.weather.leader_of(scene_.groups.group_of(claim.lock)))
        scene_.hit("http-forwarded");
    if (claim.granted < record.received)
        scene_.hit("http-grant-repeated");
    else if (claim.began < record.received)
        scene_.hit("http-place-kept");
    if (claim.granted - claim.began > scene_.times.lease) scene_.hit("http-long-wait");
}

void HttpAudit::check_refusal(const Record& record, const Answer& answer, Duration took) {
    const Call& call = record.call;
    const bool has_claim = std::ranges::any_of(scene_.claims[call.ask].claims, is_live);
    if (answer.unknown() && has_claim) scene_.hit("http-unknown-applied");
    const bool nothing_left_behind = !has_claim || acquires_[call.ask].unrefused > 0;
    LOCKSTEP_ASSERT(nothing_left_behind, "{}, but the acquire holds or waits",
                    told(record, answer));
    if (answer.status != 409) return;

    const Claims::Lock& lock = scene_.claims[call.lock];
    const bool was_taken = lock.holder() != nullptr || lock.delayed ||
                           lock.changed >= record.received || session_over(call);
    LOCKSTEP_ASSERT(was_taken, "{}, but the lock was free", told(record, answer));
    const bool explained = answer.says("is held") || (answer.says("session") && session_over(call));
    LOCKSTEP_ASSERT(explained, "{}, and says: {}", told(record, answer), answer.error);
    const bool waited =
        took >= call.wait || !call.session.empty() || servers_[record.server].leaving;
    LOCKSTEP_ASSERT(waited, "{}, before waitMs was over", told(record, answer));
    const Claim* holder = lock.holder();
    if (holder != nullptr && holder->ask != call.ask &&
        scene_.claims[holder->ask].client == call.client)
        scene_.hit("http-same-client-refused");
}

/// Returns the grant that the call names, if it has the holder's clientId.
const Claim* HttpAudit::own_grant(const Call& call) const {
    const Claim* claim = scene_.claims.grant(call.lock, call.token);
    return claim != nullptr && scene_.claims[claim->ask].client == call.client ? claim : nullptr;
}

void HttpAudit::check_renewal(const Record& record, const Answer& answer) {
    const Claim* claim = own_grant(record.call);
    const bool truthful = answer.ok() ? claim != nullptr && claim->ended >= record.received
                                      : claim == nullptr || claim->over();
    LOCKSTEP_ASSERT(truthful, "{}, for token {}", told(record, answer), record.call.token.value);
    if (answer.ok()) promise(record, answer, claim->session);
}

void HttpAudit::check_release(const Record& record, const Answer& answer) {
    const Claim* claim = own_grant(record.call);
    const Causes* causes = causes_of(record.call);
    const bool released = claim != nullptr && claim->end == Claim::End::Released;
    if (answer.ok()) {
        const bool released_by_it =
            released && claim->ended >= record.received && causes->successes == 1;
        LOCKSTEP_ASSERT(released_by_it, "{}, but released nothing", told(record, answer));
        return;
    }
    const bool not_released_by_it = !released || causes->unrefused > 0;
    LOCKSTEP_ASSERT(not_released_by_it, "{}, but released the lock", told(record, answer));
    const bool was_not_held = answer.status != 409 || claim == nullptr || claim->over();
    LOCKSTEP_ASSERT(was_not_held, "{}, but the caller holds the lock", told(record, answer));
}

bool HttpAudit::session_over(const Call& call) const {
    return std::ranges::any_of(sessions_in(call.session), [this](SessionId id) {
        const Claims::Session* session = scene_.claims.session(id);
        return session == nullptr || session->ended != sim::SimTime::never();
    });
}

void HttpAudit::check_session(const Record& record, const Answer& answer) {
    const Call& call = record.call;
    if (call.verb == Verb::Open && !answer.ok()) return;
    if (call.verb == Verb::Close) return check_close(record, answer);
    if (!answer.ok()) {
        LOCKSTEP_ASSERT(session_over(call), "{}, but the session lives", told(record, answer));
        return;
    }
    if (call.verb == Verb::Open) {
        const std::pair opener(record.caller, call.key);
        const bool one_opener = openers_.emplace(answer.session, opener).first->second == opener;
        LOCKSTEP_ASSERT(one_opener, "{}, with the session of another call", told(record, answer));
    }
    for (const SessionId id :
         sessions_in(call.verb == Verb::Open ? answer.session : call.session)) {
        promise(record, answer, id);
        if (call.verb == Verb::RenewSession) check_listing(record, answer, id);
    }
    if (answer.locks.size() > 1) scene_.hit("http-session-renewed");
}

/// Each client closes a session only once.
void HttpAudit::check_close(const Record& record, const Answer& answer) {
    bool closed_any = false;
    for (const SessionId id : sessions_in(record.call.session)) {
        const Claims::Session* session = scene_.claims.session(id);
        const bool over_in_every_shard =
            session != nullptr && session->ended != sim::SimTime::never();
        LOCKSTEP_ASSERT(over_in_every_shard, "{}, but the session lives", told(record, answer));
        closed_any = closed_any || session->expired == sim::SimTime::never();
    }
    LOCKSTEP_ASSERT(closed_any == answer.ok(), "{}", told(record, answer));
}

void HttpAudit::check_listing(const Record& record, const Answer& answer, SessionId id) {
    for (const Claim* claim : scene_.claims.session(id)->claims) {
        const std::pair grant(scene_.settings.locks[claim->lock.value - 1], claim->token);
        const bool listed =
            claim->granted >= record.received || std::ranges::count(answer.locks, grant) == 1;
        LOCKSTEP_ASSERT(listed, "{}, without {}", told(record, answer), grant.first);
    }
}

void HttpAudit::check_shown(const Record& record, const Answer& answer) {
    const Claims& claims = scene_.claims;
    const Claim* shown = claims.grant(record.call.lock, answer.token);
    const bool held_meanwhile =
        !answer.held ||
        (shown != nullptr && shown->ended >= record.received &&
         claims[shown->ask].client == answer.holder && answer.valid_for == scene_.times.lease);
    LOCKSTEP_ASSERT(held_meanwhile, "{}, with an earlier holder", told(record, answer));
    const Claims::Lock& lock = claims[record.call.lock];
    if (lock.changed >= record.received) return;
    std::vector<std::string> waiters;
    std::ranges::transform(lock.queue, std::back_inserter(waiters),
                           [&](const Claim* claim) { return claims[claim->ask].client; });
    const bool shows_the_table = shown == lock.holder() && answer.waiters == waiters;
    LOCKSTEP_ASSERT(shows_the_table, "{}, with another holder or queue", told(record, answer));
}

void HttpAudit::check_list(const Record& record, const Answer& answer) {
    const Call& call = record.call;
    const std::vector<std::string>& listed = answer.listed;
    const auto wanted = [&](const std::string& name) {
        return name.starts_with(call.prefix) && name > call.after && name != node::quiet_lock;
    };
    const bool one_page = std::ranges::is_sorted(listed) && std::ranges::all_of(listed, wanted) &&
                          (answer.more ? listed.size() == call.limit : listed.size() <= call.limit);
    LOCKSTEP_ASSERT(one_page, "{}, with a wrong page", told(record, answer));
    LockId id;
    std::size_t may_follow = 0;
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
        LOCKSTEP_ASSERT(lists_the_table, "{}, and is wrong about {}", told(record, answer), name);
    }
    LOCKSTEP_ASSERT(!answer.more || may_follow > 0, "{}, and promises more", told(record, answer));
}

/// After a restore, tokens begin above the backup's.
void HttpAudit::check_backup(const Record& record, const Answer& answer) const {
    for (LockId id(1); id.value <= scene_.settings.locks.size(); id = id.next())
        for (const Claim* claim : scene_.claims[id].grants)
            LOCKSTEP_ASSERT(claim->granted >= record.received || claim->token <= answer.token,
                            "{}, without token {}", told(record, answer), claim->token.value);
}

}  // namespace lockstep::services::lockstepd
