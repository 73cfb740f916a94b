#pragma once

#include "scenarios/world/guest_settings.hpp"

namespace lockstep::world {

/// A setting of the model of etcd, which explanations need, too.
inline constexpr Setting<Duration> restored_at{
    "restored_at", Duration{},
    "an operator then restores a backup that was taken at half that time; 0s: never", Duration{},
    seconds(3'600)};

}  // namespace lockstep::world
