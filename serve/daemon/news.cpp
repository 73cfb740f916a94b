#include "serve/daemon/news.hpp"

#include "core/base/format.hpp"
#include "serve/common/time.hpp"
#include "serve/daemon/base/logging.hpp"
#include "support/text/text.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

namespace lockstep::serve {
namespace {

std::string members_text(const raft::Membership& membership, NodeId self) {
    std::string text = "members:";
    for (const raft::Member& member : membership.members)
        text += fmt::format(" {}{}{}{},", member.id.value, member.address.empty() ? "" : " at ",
                            member.address, member.votes ? "" : " (learner)");
    text.pop_back();
    if (std::ranges::contains(membership.retired, self))
        text += "; this server was removed, and can be stopped";
    return text;
}

std::string leader_text(const raft::Replica& replica) {
    if (!replica.leader()) return "no leader is known";
    if (replica.leads()) return fmt::format("this server leads in term {}", replica.term().value);
    return fmt::format("member {} leads in term {}", replica.leader().value, replica.term().value);
}

/// The old servers may have had this server's options, and raised the limit after their backup.
void tell_quiet_time(const node::Node& node, Duration left) {
    log_info("the cluster was restored, and grants nothing for " + text::span_text(left));
    Duration whole;
    for (std::uint32_t group = 0; group < node.config().groups; ++group)
        node.server(group).table().for_each_lock(
            [&](const lock::Hold&, Duration delay) { whole = std::max(whole, delay); });
    const Duration limit = node.config().server.ttl_max;
    if (limit > whole)
        log_warning(fmt::format(
            "--lease-max is {}, but the whole quiet time is only {}. If the old cluster has "
            "granted longer leases, stop this one, and restore again with a longer --quiet",
            text::span_text(limit), text::span_text(whole)));
}

}  // namespace

void News::look_at(const node::Node& node, Metrics& metrics) {
    const Duration left = node.quiet_for(boot_time());
    const bool was_quiet = std::exchange(quiet_, left.ns > 0);
    if (quiet_ && !was_quiet) tell_quiet_time(node, left);
    if (was_quiet && !quiet_)
        log_info("the quiet time of the restore is over; locks are granted again");
    groups_.resize(node.config().groups);
    for (std::uint32_t group = 0; group < groups_.size(); ++group) {
        const raft::Replica& replica = node.server(group).replica();
        const auto tell = [&](const std::string& text) {
            log_info(groups_.size() == 1 ? text : fmt::format("shard {}: {}", group, text));
        };
        const NodeId leader = replica.leader();
        const Term term = leader ? replica.term() : Term();
        Seen& seen = groups_[group];
        if (replica.members().since) seen.beyond_first = true;
        if (seen.members.changed(replica) && seen.beyond_first)
            tell(members_text(replica.members(), node.config().self));
        if (leader != seen.leader || term != seen.term) {
            tell(leader_text(replica));
            if (leader) metrics.count_leader_change();
        }
        seen.leader = leader;
        seen.term = term;
    }
}

}  // namespace lockstep::serve
