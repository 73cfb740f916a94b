#pragma once

#include "core/base/flat_map.hpp"
#include "core/events/event.hpp"
#include "sim/types.hpp"

#include <cstdint>
#include <variant>

namespace lockstep::harness {

/// Follows the leaders of each group, to tell a failover from other elections. In a failover,
/// another server takes over, and the old leader has not handed leadership to it.
class LeaderChanges {
public:
    void hear(std::uint32_t group, sim::ProcessId server, const events::Event& event) {
        if (const auto* elected = std::get_if<events::BecameLeader>(&event)) {
            Leader& leader = leaders_[group];
            if (elected->term >= leader.term) leader = {server, elected->term, {}};
        } else if (const auto* transfer = std::get_if<events::TransferBegan>(&event)) {
            leaders_[group].successor = transfer->successor;
        } else if (std::holds_alternative<events::TransferAborted>(event)) {
            leaders_[group].successor = {};
        }
    }

    /// Returns the old leader if this election is a failover, or else zero. Ask before hear().
    sim::ProcessId failover_from(std::uint32_t group, sim::ProcessId server, Term term) const {
        const Leader* old = leaders_.find(group);
        const bool is_failover =
            old != nullptr && old->server != server && old->successor != server && old->term < term;
        return is_failover ? old->server : sim::ProcessId();
    }

private:
    struct Leader {
        sim::ProcessId server;
        Term term;
        sim::ProcessId successor;  ///< zero unless it is handing leadership over
    };
    FlatMap<std::uint32_t, Leader> leaders_;  ///< the one with the highest term, by group
};

}  // namespace lockstep::harness
