#pragma once

#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"

#include <optional>

namespace lockstep::kinds {
inline const ViolationKind snapshots_to_dead_server{Cost1, "snapshots-to-dead-server"};
inline const ViolationKind snapshot_to_healthy_server{Cost1, "snapshot-to-healthy-server"};
inline const ViolationKind rewrites_queue_up{Cost2, "rewrites-queue-up"};
}  // namespace lockstep::kinds

namespace lockstep::properties {

/// Parts of COST-1 and COST-2: no snapshots go to a server that is dead or keeps up, and snapshots
/// do not queue up for the disk.
class SnapshotCosts {
public:
    explicit SnapshotCosts(Context& context) : context_(context) {}

    void on(const Stamp&, const events::SnapshotSent&);
    void on(const Stamp&, const events::Compacted&);
    void on(const Stamp&, const events::WouldRecover&);
    void on(const Stamp& stamp, const events::LogDurable& e) {
        servers_[stamp.process].durable = e.index;
    }
    void on(const Stamp& stamp, const sim::ProcessStarted&) { servers_[stamp.process] = {}; }
    void on(const Stamp& stamp, const sim::ProcessStopped&) {
        servers_[stamp.process].down = stamp.at;
    }
    void on(const Stamp&, const sim::AssumptionBroken& e) {
        sound_ = sound_ && e.kind != sim::ProcessKind::Server;
    }

private:
    struct Server {
        std::optional<sim::SimTime> down;  ///< since then
        int sent_while_down = 0;
        LogIndex durable;
        LogIndex unwritten;    ///< a snapshot that is not on the disk yet; zero if none is watched
        int writes_since = 0;  ///< that the disk has finished since that snapshot was taken
    };

    Context& context_;
    NodeMap<sim::ProcessId, Server> servers_;
    bool sound_ = true;  ///< no assumption was broken
};

}  // namespace lockstep::properties
