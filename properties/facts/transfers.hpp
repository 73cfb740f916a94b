#pragma once

#include "core/base/flat_map.hpp"
#include "core/events/event.hpp"
#include "properties/facts/fresh_pieces.hpp"
#include "properties/facts/property.hpp"
#include "sim/world_events.hpp"

#include <cstdint>
#include <vector>

namespace lockstep::properties {

/// The account of how long links and disks need for the bytes that each server receives. All groups
/// of a run have one account, because they share the links. Only entries and FreshPieces count, so
/// a leader gains no time by sending copies.
class Transfers {
public:
    struct Costs {
        Duration link_per_kib{};
        Duration disk_per_kib{};
        std::int64_t member_bytes = 0;  ///< each piece may come with the list of members
    };
    explicit Transfers(const Costs& costs) : costs_(costs) {}

    void on(const Stamp& stamp, std::uint32_t group, const events::Event& event);
    void on(const sim::WorldEvent& event) { pieces_.on(event); }
    /// The time that is allowed for all that this server has received since `from`.
    Duration needed(sim::ProcessId server, sim::SimTime from) const;

private:
    struct Sum {
        sim::SimTime at;
        Duration needed;  ///< from the start of the run until then
    };

    void add(const Stamp& stamp, std::int64_t on_link, std::int64_t on_disk);

    Costs costs_;
    FreshPieces pieces_;
    FlatMap<sim::ProcessId, std::vector<Sum>> sums_;
};

}  // namespace lockstep::properties
