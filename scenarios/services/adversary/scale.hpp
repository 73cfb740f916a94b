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

/// Returns the settings with these two applied.
scenario::Resolved at_scale(scenario::Resolved settings);

}  // namespace lockstep::services::adversary
