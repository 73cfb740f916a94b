#include "scenarios/services/lockstepd/admin_desk.hpp"

#include "core/base/assert.hpp"

#include <fmt/core.h>

#include <algorithm>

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
    step.open = scene_.audit.sent(process_.id(), {Verb::Change});
    return HttpRequest{step.open, Verb::Change, text_for(step)};
}

/// NotLeader sends the operator to the next server.
ChangeStatus AdminDesk::status_of(const Step& step) const {
    const raft::Membership& members = scene_.groups[step.group].known;
    const NodeId server = step.change.server;
    const bool member = members.find(server) != nullptr;
    const bool removed = std::ranges::binary_search(members.retired, server);
    const bool refused = step.status == 409;
    switch (step.change.kind) {
        case ChangeKind::AddLearner:
            // A call that fails may add the learner to some groups only. No repeat completes that.
            if (member || removed || step.group > 0) return ChangeStatus::Done;
            break;
        case ChangeKind::Promote:
            if (!member || members.votes(server)) return ChangeStatus::Done;
            break;
        case ChangeKind::Remove:
            if (removed) return ChangeStatus::Done;
            if (refused && !member) return ChangeStatus::NotAMember;
            if (refused && members.voters() == std::vector{server}) return ChangeStatus::LastVoter;
            break;
        case ChangeKind::Transfer:
            if (step.status == 200) return ChangeStatus::Done;
            if (refused && !member) return ChangeStatus::NotAMember;
            if (refused && !members.votes(server)) return ChangeStatus::NotAVoter;
            break;
    }
    return step.status >= 500 ? ChangeStatus::NotLeader : ChangeStatus::Begun;
}

Text AdminDesk::text_for(const Step& step) const {
    const std::uint32_t id = step.change.server.value;
    Text text{"POST", "/cluster/members", "", "", node::Role::Admin};
    switch (step.change.kind) {
        case ChangeKind::AddLearner:
            text.body = fmt::format(R"({{"address":"{}"}})",
                                    address_of(scene_.settings, step.change.server));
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
    const raft::Change& change = step.change;
    const bool promotes = change.kind == ChangeKind::Promote;
    if (status != 200 || !scene_.weather.disks_honest() ||
        (!promotes && change.kind != ChangeKind::Remove))
        return;
    for (std::uint32_t group = 0; group < scene_.groups.size(); ++group) {
        const raft::Member* member = scene_.groups[group].known.find(change.server);
        const bool change_committed = member == nullptr || (promotes && member->votes);
        LOCKSTEP_ASSERT(change_committed, "{} answered 200 to `{} {}`, which group {} has not done",
                        process_.name(), events::to_string(change.kind), change.server.value,
                        group);
    }
}

}  // namespace lockstep::services::lockstepd
