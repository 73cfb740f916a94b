#include "core/base/assert.hpp"
#include "core/server/server.hpp"

#include <algorithm>

namespace lockstep::server {

void Server::check_invariants() const {
    if (!leading_ || !leading_->ready) return;
    const Leadership& lead = *leading_;
    std::size_t holds = 0, delays = 0, covered = 0;
    table_.for_each_lock([&](const lock::Hold& hold, Duration delay) {
        if (delay.ns > 0) ++delays;
        if (table_.hold_max_of(table_.holder(hold.lock)).ns > 0) ++holds;
    });
    LOCKSTEP_ASSERT(lead.leases.size() == table_.session_count() && lead.holds.size() == holds &&
                        lead.delays.size() == delays,
                    "the leader times {} leases, {} holds and {} delays; expected {}, {} and {}",
                    lead.leases.size(), lead.holds.size(), lead.delays.size(),
                    table_.session_count(), holds, delays);
    table_.for_each_session([&](SessionId id, Duration, const std::optional<Duration>& checkpoint) {
        LOCKSTEP_ASSERT(!checkpoint || lead.coverage.covered(id),
                        "a renewal of session {} would leave its checkpoint valid", id);
        if (lead.coverage.covered(id) || lead.coverage.clearing(id)) ++covered;
    });
    LOCKSTEP_ASSERT(lead.coverage.size() == covered,
                    "the leader keeps {} checkpoints for {} sessions", lead.coverage.size(),
                    covered);
    for (const SessionId id : lead.renewing)
        LOCKSTEP_ASSERT(table_.live(id), "the leader keeps a place for the ended session {}", id);
    for (const auto& [waiter, client] : lead.routes) {
        std::vector<RequestSeq> waits;
        table_.waits(waiter.first, waits);
        LOCKSTEP_ASSERT(std::ranges::contains(waits, waiter.second),
                        "the leader keeps a route for a finished acquire of session {}",
                        waiter.first);
    }
}

}  // namespace lockstep::server
