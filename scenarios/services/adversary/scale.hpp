#pragma once

#include "scenarios/resolve.hpp"
#include "scenarios/world/guest_settings.hpp"

#include <cstdint>

/// Large worlds for the adversary. The core has code that runs only beyond some constant, such as a
/// minute or sixteen names. A run whose times are all longer by one factor takes no more steps.
namespace lockstep::services::adversary {

inline constexpr world::Setting<std::uint64_t> time_scale{
    "time_scale", 1, "leases, delays and the timeouts of Raft are so many times as long", 1,
    100'000};
inline constexpr world::Setting<bool> colliding_names{
    "colliding_names", false, "the first locks have names whose hashes are equal or adjacent"};
inline constexpr world::Setting<std::uint64_t> first_index{
    "first_index", 1, "logs and tokens begin here, as after a restore; not in the layer raft", 1,
    8'000'000'000'000'000};
inline constexpr world::Setting<std::uint64_t> expiries_at_once{
    "expiries_at_once", 1'024, "a leader proposes so many expiries before it awaits their commit",
    1, 1'024};

/// Returns the settings with `time_scale` and `colliding_names` applied.
scenario::Resolved at_scale(scenario::Resolved settings);

}  // namespace lockstep::services::adversary
