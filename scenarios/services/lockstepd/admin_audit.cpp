// Compares the answers to an administrator with the members of the groups.
#include "core/base/assert.hpp"
#include "scenarios/services/lockstepd/http_audit.hpp"
#include "scenarios/services/lockstepd/scene.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

namespace lockstep::services::lockstepd {

using events::ChangeKind;

void HttpAudit::check_change(const Record& record, const Answer& answer) {
    const raft::Change& change = record.call.change;
    const bool joins = change.kind == ChangeKind::AddLearner;
    const NodeId server = joins ? answer.member : change.server;
    const Standing is = scene_.standing_of(server);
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
    LOCKSTEP_ASSERT(done, "{}, but `{} {}` is not done", told(record, answer),
                    events::to_string(change.kind), server.value);
}

/// A deposed leader may refuse a change. So the reason need only have been true at some time.
void HttpAudit::check_unchanged(const Record& record, const Answer& answer, Duration took) {
    const raft::Change& change = record.call.change;
    const std::uint32_t id = change.server.value;
    const bool joins = change.kind == ChangeKind::AddLearner;
    const bool founder = scene_.groups[0].first.votes(change.server);
    const bool removed = scene_.standing_of(change.server).removed;
    // A new leader needs time to hear from its peers, and a learner gets all the call's time.
    const bool patient = took > scene_.config.server.raft.election_min;
    const auto names_member = [&](const std::pair<NodeId, std::string>& named) {
        const bool same = named.second == change.address;
        const std::uint32_t member = named.first.value;
        const bool lost_id = !same || scene_.standing_of(named.first).removed;
        return (same && answer.says(fmt::format("member {} has this address", member))) ||
               (lost_id && answer.says(fmt::format("has got id {};", member)));
    };
    const bool truthful =
        (answer.says(fmt::format("no member {};", id)) && !joins && (!founder || removed) &&
         !(founder && change.kind == ChangeKind::Remove)) ||
        (answer.says(fmt::format("member {} is a learner", id)) && !founder &&
         change.kind == ChangeKind::Transfer) ||
        (answer.says(fmt::format("member {} is the last voter", id)) &&
         change.kind == ChangeKind::Remove) ||
        (answer.says(fmt::format("member {} does not answer", id)) && patient &&
         (change.kind == ChangeKind::Transfer ||
          (change.kind == ChangeKind::Promote && took * 2 > scene_.config.change_timeout))) ||
        (answer.says("too few voters") && patient && change.kind != ChangeKind::Transfer) ||
        (answer.says("at most") && joins && scene_.addresses.size() >= raft::Membership::most) ||
        (joins && std::ranges::any_of(scene_.addresses, names_member));
    LOCKSTEP_ASSERT(truthful, "{}, and says to `{} {}`: {}", told(record, answer),
                    events::to_string(change.kind), id, answer.error);
}

}  // namespace lockstep::services::lockstepd
