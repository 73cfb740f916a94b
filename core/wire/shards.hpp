#pragma once

#include "core/base/strong.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

/// Spreads locks over Raft groups, and groups over servers. Groups count from 0.
namespace lockstep::wire {

inline constexpr std::uint32_t slots = 4'096;

/// XXH3 (64 bits, seed 0) of the name's bytes, modulo `slots`. This never changes: a lock that
/// moved to another group could have two holders, and its tokens could fall.
std::uint32_t slot_of(std::string_view name);
/// The slot modulo `groups`.
std::uint32_t group_of(std::string_view name, std::uint32_t groups);

struct Placement {
    std::vector<NodeId> voters;  ///< in ascending order
    NodeId leader;               ///< the voter that should lead
};

/// Gives each group the next `size` of the servers 1 to `servers`, in a circle. Its leader is the
/// voter that leads the fewest earlier groups. `size` must be from 1 to `servers`.
std::vector<Placement> place_groups(std::uint32_t groups, std::uint32_t servers,
                                    std::uint32_t size);

}  // namespace lockstep::wire
