#pragma once

#include "core/node/node.hpp"
#include "core/server/server.hpp"

#include <array>
#include <utility>
#include <vector>

namespace lockstep::fuzz {

/// Member 1 of cluster 7, the only voter of its two shards, with a perfect disk.
struct LoneNode {
    static std::vector<raft::Stored> first_logs() {
        return {2, server::first_state(raft::Membership::of_voters(std::array{NodeId(1)}))};
    }

    LoneNode() { pass({}); }

    /// Lets the disk finish, and then the time pass.
    void pass(Duration time) {
        settle();
        now.local = now.local + time;
        node.tick(now, effects);
        settle();
    }

    void settle() {
        while (!effects.writes.empty())
            for (const auto& [group, persist] : std::exchange(effects.writes, {}))
                node.on_persisted(group, persist.id, now, effects);
    }

    node::Now now{LocalTime{seconds(100).ns}};
    node::Effects effects;  ///< keeps all answers
    node::Node node{{.cluster = 7, .self = NodeId(1), .groups = 2, .address = "a:1"},
                    first_logs(),
                    Prng(1),
                    now,
                    effects};
};

}  // namespace lockstep::fuzz
