#include "scenarios/services/lockstepd/admin_desk.hpp"

#include "core/base/assert.hpp"

#include <fmt/core.h>

#include <algorithm>
#include <vector>

namespace lockstep::services::lockstepd {

using events::ChangeKind;
using events::ChangeStatus;

std::string address_of(const scenario::Resolved& settings, NodeId server, bool moved) {
    return fmt::format("{}:{}", settings.servers[server.value - 1], moved ? 7401 : 7400);
}

std::optional<HttpRequest> AdminDesk::on_request(NodeId from, std::uint32_t group,
                                                 const ChangeRequest& request) {
    Step& step = steps_[request.number];
    step.group = group;
    step.change = request.change;
    const ChangeStatus status = step.open ? ChangeStatus::Begun : status_of(step);
    step.status = 0;
    process_.send_value(from, ChangeReply{request.number, status, NodeId(), Blob()});
    if (step.open || status != ChangeStatus::Begun) return std::nullopt;
    step.joining = standing_of(step.change.server).member_of < scene_.groups.size();
    step.open = scene_.audit.sent(process_.id(), {Verb::Change});
    return HttpRequest{step.open, Verb::Change, text_for(step)};
}

AdminDesk::Standing AdminDesk::standing_of(NodeId server) const {
    Standing standing;
    for (std::uint32_t group = 0; group < scene_.groups.size(); ++group) {
        const raft::Membership& members = scene_.groups[group].known;
        standing.member_of += members.find(server) != nullptr ? 1 : 0;
        standing.voter_of += members.votes(server) ? 1 : 0;
        standing.removed = standing.removed || std::ranges::count(members.retired, server) > 0;
        standing.last_voter = standing.last_voter || members.voters() == std::vector{server};
    }
    return standing;
}

/// NotLeader sends the operator to the next server.
ChangeStatus AdminDesk::status_of(const Step& step) const {
    const Standing is = standing_of(step.change.server);
    const std::uint32_t all = scene_.groups.size();
    const bool refused = step.status == 409;
    switch (step.change.kind) {
        case ChangeKind::AddLearner:
            if (is.member_of > 0 || is.removed) return ChangeStatus::Done;
            break;
        case ChangeKind::Promote:
            // A failed call may have added the learner to some groups only. In reality it would
            // never start, so it stays a learner.
            if (is.member_of < all || is.voter_of == all) return ChangeStatus::Done;
            break;
        case ChangeKind::Remove:
            if (is.member_of == 0 && is.removed) return ChangeStatus::Done;
            if (refused && is.member_of == 0) return ChangeStatus::NotAMember;
            if (refused && is.last_voter) return ChangeStatus::LastVoter;
            break;
        case ChangeKind::Transfer:
            if (step.status == 200) return ChangeStatus::Done;
            if (refused && is.member_of == 0) return ChangeStatus::NotAMember;
            if (refused && is.voter_of < all) return ChangeStatus::NotAVoter;
            break;
    }
    return step.status >= 500 ? ChangeStatus::NotLeader : ChangeStatus::Begun;
}

/// The cluster hands ids out in order. So spares that the operator has skipped become learners,
/// too.
NodeId AdminDesk::next_id() const {
    const raft::Membership& members = scene_.groups[0].known;
    const NodeId removed = members.retired.empty() ? NodeId() : members.retired.back();
    return std::max(members.members.back().id, removed).next();
}

Text AdminDesk::text_for(const Step& step) const {
    const std::uint32_t id = step.change.server.value;
    Text text{"POST", "/cluster/members", "", "", node::Role::Admin};
    switch (step.change.kind) {
        case ChangeKind::AddLearner:
            text.body =
                fmt::format(R"({{"address":"{}"}})",
                            address_of(scene_.settings, std::min(next_id(), step.change.server)));
            break;
        case ChangeKind::Promote:
            text.target += fmt::format("/{}/promote", id);
            break;
        case ChangeKind::Remove:
            text.method = "DELETE";
            text.target += fmt::format("/{}", id);
            break;
        case ChangeKind::Transfer:
            text.target = "/cluster/leader";
            text.body = fmt::format(R"({{"member":{},"group":{}}})", id, step.group);
            break;
    }
    return text;
}

void AdminDesk::on_answer(node::CallId id, int status) {
    const auto found =
        std::ranges::find(steps_, id, [](const auto& item) { return item.second.open; });
    Step& step = found->second;
    step.open = {};
    step.status = status;
    if (!scene_.weather.disks_honest()) return;
    const Standing is = standing_of(step.change.server);
    const ChangeKind kind = step.change.kind;
    const bool done_everywhere = kind == ChangeKind::Promote  ? is.voter_of == is.member_of
                                 : kind == ChangeKind::Remove ? is.member_of == 0 || step.joining
                                                              : true;
    LOCKSTEP_ASSERT(status != 200 || done_everywhere, "{} answered 200 to `{} {}`", process_.name(),
                    events::to_string(kind), step.change.server.value);
}

}  // namespace lockstep::services::lockstepd
