#pragma once

#include "scenarios/format/resolve.hpp"

#include <algorithm>
#include <cstdint>

namespace lockstep::scenario {

/// Estimates how long one call takes if the service is healthy and no message is lost. Time limits
/// and the patience of simulated clients are multiples of these.
class CallTimes {
public:
    explicit CallTimes(const Resolved& settings)
        : to_client_(settings.client_link.delay.max),
          to_server_(settings.server_link.delay.max),
          sync_(settings.disk.sync_max),
          settings_(settings) {}

    /// The same estimates for average delays and syncs, in place of the longest.
    CallTimes average() const {
        CallTimes times = *this;
        times.to_client_ = (settings_.client_link.delay.min + to_client_) / 2;
        times.to_server_ = (settings_.server_link.delay.min + to_server_) / 2;
        times.sync_ = (settings_.disk.sync_min + sync_) / 2;
        return times;
    }

    /// A message to another server, its sync, and its reply.
    Duration round() const { return to_server_ * 2 + sync_ + settings_.longest_queue(); }
    /// A call may wait for the round before it, for a confirmation, and for a retry of each.
    Duration slow_call() const { return round() * 4; }

    /// From the arrival at an idle service to its answer, with this many messages between servers.
    Duration at_service(std::int64_t hops) const {
        return to_server_ * hops + sync_ * 2 + settings_.timer_resolution;
    }
    /// The same, from the client's sending to its receipt of the answer.
    Duration idle_call(std::int64_t hops) const { return to_client_ * 2 + at_service(hops); }
    /// A call of lockstepd that a follower forwards. Each of the two servers may wait for a timer.
    Duration forwarded_call() const { return idle_call(4) + settings_.timer_resolution; }
    /// The servers' part of a forwarded call whose entry must wait for the one before it.
    Duration at_busy_leader() const { return at_service(4) + sync_ * 2; }
    /// A call that also pays for its bytes, and waits for the servers' processors.
    Duration loaded_call() const {
        const Duration bytes =
            settings_.client_link.per_kib + settings_.server_link.per_kib + settings_.disk.per_kib;
        return idle_call(2) + bytes * 2 + settings_.longest_queue();
    }

    /// A call that waits for one rewrite of the log, and for the appends of all other workers. Zero
    /// if bytes or messages take time, because then the snapshot's size and the load decide.
    Duration longest_call(bool is_forwarded) const {
        const Resolved& s = settings_;
        if (s.server_link.per_kib.ns > 0 || s.disk.per_kib.ns > 0 || s.message_cost.ns > 0)
            return {};
        const std::uint64_t workers = s.clients.size() * s.sessions + s.rude_clients.size() * 4;
        const auto appends = static_cast<std::int64_t>(1 + 2 * workers / s.raft.append_entries);
        const std::int64_t reordered = s.server_link.reorder_ppm > 50'000 ? 5 : 1;
        const Duration call =
            (to_server_ * 8 * reordered + sync_ * 6) * appends + s.timer_resolution;
        if (!is_forwarded) return call;
        // The client must connect to a server, which forwards the call to the leader.
        return call + to_client_ * 4 + to_server_ * 2 * reordered + s.timer_resolution;
    }

private:
    Duration to_client_;
    Duration to_server_;
    Duration sync_;
    const Resolved& settings_;
};

}  // namespace lockstep::scenario
