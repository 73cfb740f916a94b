#include "serve/daemon/news.hpp"

#include "serve/daemon/logging.hpp"
#include <fmt/core.h>

#include <algorithm>
#include <cstdint>
#include <string>

namespace lockstep::serve {
namespace {

std::string members_text(const raft::Membership& membership, NodeId self) {
    std::string text = "members:";
    for (const raft::Member& member : membership.members)
        text += fmt::format(" {}{}{}{},", member.id.value, member.address.empty() ? "" : " at ",
                            member.address, member.votes ? "" : " (learner)");
    text.pop_back();
    if (std::ranges::count(membership.retired, self) > 0)
        text += "; this server was removed, and can be stopped";
    return text;
}

std::string leader_text(const raft::Replica& replica) {
    if (!replica.leader()) return "no leader is known";
    if (replica.leads()) return fmt::format("this server leads in term {}", replica.term().value);
    return fmt::format("member {} leads in term {}", replica.leader().value, replica.term().value);
}

}  // namespace

void News::look_at(const node::Node& node, Metrics& metrics) {
    groups_.resize(node.config().groups);
    for (std::uint32_t group = 0; group < groups_.size(); ++group) {
        const raft::Replica& replica = node.server(group).replica();
        const auto tell = [&](const std::string& text) {
            log_info(groups_.size() == 1 ? text : fmt::format("shard {}: {}", group, text));
        };
        const NodeId leader = replica.leader();
        const Seen now{leader, leader ? replica.term() : Term(), replica.members().since};
        Seen& seen = groups_[group];
        if (now.members != seen.members) tell(members_text(replica.members(), node.config().self));
        if (now.leader != seen.leader || now.term != seen.term) {
            tell(leader_text(replica));
            if (leader) metrics.count_leader_change();
        }
        seen = now;
    }
}

}  // namespace lockstep::serve
