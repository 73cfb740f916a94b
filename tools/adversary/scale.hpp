#pragma once

#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <cstdint>

/// Large worlds for the adversary. The core has code that runs only beyond some constant, such as a
/// minute or sixteen names. A run whose times are all longer by one factor takes no more steps.
namespace lockstep::adversary {

inline constexpr world::Setting<std::uint64_t> time_scale{
    "time_scale", 1, "leases, delays and the timeouts of Raft are so many times as long", 1,
    100'000};
inline constexpr world::Setting<bool> colliding_names{
    "colliding_names", false, "the first locks have names whose hashes are equal or adjacent"};
inline constexpr world::Setting<std::uint64_t> long_name{
    "long_name", 0, "the last lock's name grows to so many bytes, of which some need escapes", 0,
    1'024};
inline constexpr world::Setting<std::uint64_t> table_bytes{
    "table_bytes", 0, "in the layer node, so many bytes of names fill a shard; 0: the default", 0,
    1'000'000};
inline constexpr world::Setting<std::uint64_t> first_index{
    "first_index", 1, "logs and tokens begin here, as after a restore; not in the layer raft", 1,
    8'000'000'000'000'000};
inline constexpr world::Setting<std::uint64_t> expiries_at_once{
    "expiries_at_once", 1'024, "a leader proposes so many expiries before it awaits their commit",
    1, 1'024};

/// Where the logs begin: at `first_index` if that is set, and otherwise as `cluster.age` says.
LogIndex first_index_of(const scenario::Resolved& settings);

/// Returns the settings with `time_scale`, `colliding_names` and `long_name` applied.
scenario::Resolved at_scale(scenario::Resolved settings);

}  // namespace lockstep::adversary
