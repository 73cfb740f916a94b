#pragma once

#include "core/base/flat_map.hpp"
#include "core/events/event.hpp"
#include "properties/facts/property.hpp"

#include <cstdint>
#include <vector>

namespace lockstep::properties {

/// The account of how long links and disks need for the bytes that each server receives. All groups
/// of a run have one account, because they share the links.
///
/// Only progress counts: entries, and pieces that bring a server nearer to a whole snapshot. So a
/// leader gains no time by sending copies, or by beginning a snapshot again and again.
class Transfers {
public:
    /// `per_kib` is the time for 1,024 bytes. Each piece of a snapshot may come with
    /// `member_bytes` for the list of members.
    Transfers(Duration per_kib, std::int64_t member_bytes)
        : per_kib_(per_kib), member_bytes_(member_bytes) {}

    void on(const Stamp& stamp, std::uint32_t group, const events::Event& event) {
        if (per_kib_.ns > 0) [[unlikely]]
            count(stamp, group, event);
    }
    /// The time that is allowed for all that this server has received since `from`.
    Duration needed(sim::ProcessId server, sim::SimTime from) const;

private:
    struct Sum {
        sim::SimTime at;
        std::int64_t bytes = 0;  ///< from the start of the run until then
    };

    void count(const Stamp& stamp, std::uint32_t group, const events::Event& event);
    void add(const Stamp& stamp, std::int64_t bytes);

    Duration per_kib_;
    std::int64_t member_bytes_;
    FlatMap<sim::ProcessId, std::vector<Sum>> sums_;
    /// By group and server: the most bytes that it has had of a snapshot that is not yet whole.
    FlatMap<std::uint32_t, FlatMap<sim::ProcessId, std::uint64_t>> taken_;
};

}  // namespace lockstep::properties
