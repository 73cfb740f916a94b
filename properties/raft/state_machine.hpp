#pragma once

#include "core/events/raft_events.hpp"
#include "properties/facts/context.hpp"
#include "properties/raft/index_ring.hpp"

namespace lockstep::properties {

/// RAFT-5 StateMachineSafety (Raft, figure 3): compares the states of servers after the same index,
/// by hash. After a restart, a server applies the entries after its snapshot again. So hashes are
/// kept for all entries after the oldest snapshot.
class StateMachine {
public:
    explicit StateMachine(Context& context) : context_(context) {}

    void on(const Stamp& stamp, const events::Applied& e) { compare(stamp, e.index, e.state_hash); }
    void on(const Stamp& stamp, const events::SnapshotInstalled& e) {
        compare(stamp, e.index, e.state_hash);
        // The snapshot may have moved the floor. Hashes below the floor are no longer needed.
        states_.prune(context_.log_floor);
    }
    void on(const Stamp&, const events::Compacted&) { states_.prune(context_.log_floor); }
    void on(const Stamp&, const events::Recovered&) { states_.prune(context_.log_floor); }

private:
    struct State {
        std::uint64_t hash = 0;
        sim::ProcessId first;  ///< the server that applied the index first; zero if none has
        Witness witness{};
    };
    void compare(const Stamp& stamp, LogIndex index, std::uint64_t hash);

    Context& context_;
    IndexRing<State> states_;
};

}  // namespace lockstep::properties
