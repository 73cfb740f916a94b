#pragma once

#include "scenarios/world/guest_settings.hpp"

/// What rude clients do only if a scenario asks for it.
namespace lockstep::services::lockstepd {

inline constexpr world::Setting<bool> revokes{
    "revokes", false, "rude clients take locks from their holders, as `release --force` does"};
inline constexpr world::Setting<bool> crowds{
    "crowds", false, "rude clients flood a server with calls about one hot lock or large session"};
inline constexpr world::Setting<bool> watches{
    "watches", false, "rude clients and library clients follow the holders of locks"};

}  // namespace lockstep::services::lockstepd
