#include "core/wire/shards.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"

#include <algorithm>
#include <span>

namespace lockstep::wire {

std::uint32_t slot_of(std::string_view name) {
    return static_cast<std::uint32_t>(hash_bytes(std::as_bytes(std::span(name))) % slots);
}

std::uint32_t group_of(std::string_view name, std::uint32_t groups) {
    return slot_of(name) % groups;
}

std::vector<Placement> place_groups(std::uint32_t groups, std::uint32_t servers,
                                    std::uint32_t size) {
    LOCKSTEP_ASSERT(size > 0 && size <= servers, "size={} servers={}", size, servers);
    std::vector<Placement> all(groups);
    std::vector<std::uint32_t> led(servers + 1);
    std::uint32_t next = 0;
    for (Placement& group : all) {
        for (std::uint32_t i = 0; i < size; ++i) {
            const NodeId voter(next++ % servers + 1);
            group.voters.push_back(voter);
            if (!group.leader || led[voter.value] < led[group.leader.value]) group.leader = voter;
        }
        ++led[group.leader.value];
        std::ranges::stable_sort(group.voters);
    }
    return all;
}

}  // namespace lockstep::wire
