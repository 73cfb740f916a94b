#include "scenarios/audit/step_down_audit.hpp"

#include "core/base/assert.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace lockstep::audit {

void StepDownAudit::after(const server::Effects& effects, LocalTime now) {
    const auto* leader = std::get_if<raft::Leader>(&replica_.role());
    if (leader == nullptr) {
        for (const events::Event& event : effects.events)
            if (const auto* down = std::get_if<events::SteppedDown>(&event))
                check(down->reason, now);
        return;
    }
    const LogIndex commit = replica_.commit_index();
    std::uint64_t progress = commit.value;
    for (const raft::Peer& peer : leader->peers)
        progress += std::min(peer.match(), commit.next()).value;
    const bool same_members = members_ == replica_.members().since;
    members_ = replica_.members().since;
    if (std::exchange(progress_, progress) < progress && same_members) progress_at_ = now;
    others_.clear();
    for (const raft::Peer& peer : leader->voters())
        others_.push_back({peer.heard_at(), peer.match() > commit});
}

void StepDownAudit::check(events::StepDownReason reason, LocalTime now) const {
    if (members_ != replica_.members().since) return;
    std::size_t heard = replica_.votes() ? 1 : 0;
    std::size_t could_do_better = 0;
    for (const Voter& voter : others_) {
        const bool answers = now - voter.heard_at < config_.election_max;
        heard += answers ? 1 : 0;
        could_do_better += voter.ahead || !answers ? 1 : 0;
    }
    const std::size_t voters = replica_.voters().size();
    LOCKSTEP_ASSERT(reason != events::StepDownReason::QuorumLost || 2 * heard <= voters,
                    "the leader steps down although it hears {} of {} voters", heard, voters);
    const bool stuck =
        now - progress_at_ >= config_.election_max * 3 && 2 * could_do_better > voters;
    LOCKSTEP_ASSERT(reason != events::StepDownReason::CannotCommit || stuck,
                    "the leader steps down although it makes progress, or nobody could do better");
}

}  // namespace lockstep::audit
