#include "scenarios/services/lockstepd/admin_desk.hpp"

#include "core/base/format.hpp"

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
    step.change = request.change;
    const ChangeStatus status = step.open ? ChangeStatus::Begun : status_of(step);
    step.status = 0;
    process_.send_value(from, ChangeReply{request.number, status, NodeId(), Blob()});
    if (step.open || status != ChangeStatus::Begun) return std::nullopt;
    Call call{.verb = Verb::Change, .change = step.change, .group = group};
    if (step.change.kind == ChangeKind::AddLearner)
        call.change.address = address_of(scene_.settings, std::min(next_id(), step.change.server));
    step.open = scene_.audit.sent(process_.id(), call);
    return HttpRequest{step.open, Verb::Change, text_of(call, "", process_.prng())};
}

/// NotLeader sends the operator to the next server.
ChangeStatus AdminDesk::status_of(const Step& step) const {
    const Standing is = scene_.standing_of(step.change.server);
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

void AdminDesk::on_answer(node::CallId id, int status) {
    const auto found =
        std::ranges::find(steps_, id, [](const auto& item) { return item.second.open; });
    Step& step = found->second;
    step.open = {};
    step.status = status;
}

}  // namespace lockstep::services::lockstepd
