#pragma once

#include "core/base/flat_map.hpp"
#include "core/events/event.hpp"
#include "properties/facts/property.hpp"
#include "sim/world_events.hpp"

#include <cstdint>
#include <utility>

namespace lockstep::properties {

/// Tells which pieces of a snapshot are progress for the server that takes them.
///
/// Say a server has 900 bytes, and its leader begins again at byte 0. Then only pieces beyond byte
/// 900 are fresh. After a fault, a hiccup or an election, a new start is justified, and all are.
class FreshPieces {
public:
    /// Returns the new bytes if the event reports a fresh piece, and zero otherwise.
    std::uint64_t on(const Stamp& stamp, std::uint32_t group, const events::Event& event);
    void on(const sim::WorldEvent& event);
    /// When the server last took a fresh piece in this group. Zero if it never did.
    sim::SimTime last_at(sim::ProcessId server, std::uint32_t group) const;

private:
    struct Receiver {
        events::SnapshotPieceTaken last{};
        std::uint64_t most = 0;  ///< bytes of any attempt since the last reason to begin again
        sim::SimTime fresh_at;
    };

    FlatMap<std::pair<sim::ProcessId, std::uint32_t>, Receiver> receivers_;
};

}  // namespace lockstep::properties
