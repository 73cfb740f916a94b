// A refusal changes nothing, in any shard. So each change needs a call that was not refused. That
// is checked at the change and at each refusal, because either may come first.
#include "properties/audit/audit_violation.hpp"
#include "scenarios/services/lockstepd/audit/http_audit.hpp"
#include "scenarios/services/lockstepd/scene.hpp"

#include <algorithm>
#include <vector>

namespace lockstep::kinds {
const ViolationKind refusal_changes_no_member{
    Http1,
    "refusal-changes-no-member",
    {.looks_like =
         "a server that refuses a change of members which has taken effect, or still can"}};
}  // namespace lockstep::kinds

namespace lockstep::services::lockstepd {

std::vector<HttpAudit::Causes*> HttpAudit::causes_of(const Call& call) {
    const Grant grant(call.lock, call.token);
    std::vector<Causes*> causes;
    if (call.verb == Verb::Acquire || call.verb == Verb::Open) {
        causes.push_back(&acquires_[call.ask]);
    } else if (call.verb == Verb::Release && own_grant(call) != nullptr) {
        causes.push_back(&releases_[grant]);
    } else if (call.verb == Verb::Revoke) {
        causes.push_back(&revokes_[{grant, call.at_once}]);
    } else if (call.verb == Verb::Close) {
        for (const SessionId id : sessions_in(call.session)) causes.push_back(&closes_[id]);
    } else if (call.verb == Verb::Change) {
        const raft::Change& change = call.change;
        causes.push_back(change.kind == events::ChangeKind::AddLearner
                             ? &joins_[change.address]
                             : &changes_[{change.kind, change.server}]);
    }
    return causes;
}

void HttpAudit::on_session(SessionId id, const Claims::Session& session) {
    if (!session.ask || scene_.claims[session.ask].lock || !scene_.weather.disks_honest()) return;
    if (session.ended == sim::SimTime::never()) opened_[session.ask].push_back(id);
    judge(reporter_, [&] { check_session_causes(id, session); });
}

void HttpAudit::check_no_effect(const Call& call) {
    if (call.verb == Verb::Change) check_member_causes();
    if (call.verb != Verb::Open && call.verb != Verb::Close) return;
    for (const SessionId id :
         call.verb == Verb::Open ? opened_[call.ask] : sessions_in(call.session))
        if (const Claims::Session* session = scene_.claims.session(id))
            check_session_causes(id, *session);
}

void HttpAudit::check_session_causes(SessionId id, const Claims::Session& session) {
    const bool lives = session.ended == sim::SimTime::never();
    LOCKSTEP_DEMAND(kinds::refusal_changes_nothing, !lives || acquires_[session.ask].unrefused > 0,
                    "session {} is open in one shard, but its call was refused", id.value);
    // A server may take back what it has opened for a call that it then refuses.
    const bool closed = !lives && session.expired == sim::SimTime::never();
    LOCKSTEP_DEMAND(kinds::refusal_changes_nothing,
                    !closed || closes_[id].unrefused > 0 || acquires_[session.ask].successes == 0,
                    "session {} is closed in one shard, but each call to close it was refused",
                    id.value);
}

/// Even in a healthy cluster, a session can end in one shard while a call renews it in another. And
/// a shard can reach its limit while a call opens a session in another.
bool HttpAudit::may_be_partial(const Record& record) {
    const Call& call = record.call;
    const bool opens = call.verb == Verb::Open;
    if (!opens && call.verb != Verb::RenewSession) return false;
    const std::vector<SessionId> sessions = opens ? opened_[call.ask] : sessions_in(call.session);
    const bool may_be_full = scene_.config.server.limits.sessions <= last_call_.value ||
                             scene_.config.server.text_bytes < name_bytes.by_default;
    if ((opens && !sessions.empty() && may_be_full) || may_be_revoked(call, record.received))
        return true;
    return std::ranges::any_of(sessions, [&](SessionId id) {
        const Claims::Session* session = scene_.claims.session(id);
        return session != nullptr && session->ended != sim::SimTime::never() &&
               session->ended >= record.received;
    });
}

void HttpAudit::check_member_causes() {
    using events::ChangeKind;
    for (std::uint32_t group = 0; group < scene_.groups.size(); ++group) {
        const raft::Membership& first = scene_.groups[group].first;
        const raft::Membership& known = scene_.groups[group].known;
        const auto demand = [group](bool asked, NodeId server, const char* what) {
            LOCKSTEP_DEMAND(kinds::refusal_changes_no_member, asked,
                            "server {} {} shard {}, but each call for that was refused",
                            server.value, what, group);
        };
        for (const NodeId server : known.retired)
            demand(changes_[{ChangeKind::Remove, server}].unrefused > 0, server, "has left");
        for (const raft::Member& member : known.members) {
            if (first.votes(member.id)) continue;
            const bool joined = std::ranges::any_of(joins_, [&](const auto& join) {
                return join.second.unrefused > 0 &&
                       scene_.addresses.contains({member.id, join.first});
            });
            demand(joined || first.find(member.id) != nullptr, member.id, "has joined");
            demand(!member.votes || changes_[{ChangeKind::Promote, member.id}].unrefused > 0,
                   member.id, "votes in");
        }
    }
}

}  // namespace lockstep::services::lockstepd
