#pragma once

#include "core/base/state_reader.hpp"
#include "core/raft/replica.hpp"

#include <optional>

namespace lockstep::raft {

/// Notices changes of a replica's members from outside, without its events.
///
/// Membership::since identifies only committed members. In one step, a new leader can replace
/// uncommitted members by others that have the same index.
class MembersWatch {
public:
    /// True at the first call, and if the members differ from those of the previous call.
    bool changed(const Replica& replica) {
        const Membership& now = replica.members();
        if (committed_ && seen_ && now.since == seen_->since) return false;
        committed_ = !now.members.empty() && now.since <= replica.commit_index();
        if (seen_ == now) return false;
        seen_ = now;
        return true;
    }

private:
    friend StateReader;

    std::optional<Membership> seen_;
    bool committed_ = false;
};

}  // namespace lockstep::raft
