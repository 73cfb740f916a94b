#pragma once

#include "core/server/server.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace lockstep::audit {

/// Asserts that a leader steps down only for the reason that it gives. Clients would only notice a
/// needless election.
class StepDownAudit {
public:
    StepDownAudit(const raft::Replica& replica, const raft::Config& config)
        : replica_(replica), config_(config) {}

    /// Call this after each step.
    void after(const server::Effects& effects, LocalTime now);

private:
    struct Voter {
        LocalTime heard_at;
        bool ahead = false;  ///< it has an entry that is not committed
    };

    void check(events::StepDownReason reason, LocalTime now) const;

    const raft::Replica& replica_;
    const raft::Config& config_;
    // The leader's state after its last step.
    std::vector<Voter> others_;
    LogIndex members_;
    std::uint64_t progress_ = 0;  ///< grows when a commit comes closer
    LocalTime progress_at_;
};

}  // namespace lockstep::audit
