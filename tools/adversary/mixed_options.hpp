#pragma once

#include "core/base/prng.hpp"
#include "core/base/time.hpp"
#include "core/server/config.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/world/guest_settings.hpp"
#include "tools/adversary/stage.hpp"

/// Servers whose times differ, as while an operator changes an option on one after the other.
namespace lockstep::adversary {

inline constexpr world::Setting<bool> mixed_options{
    "mixed_options", false,
    "each life of a server has its own limit on holds, lock delay, checkpoints and timeouts"};

/// Does nothing without `mixed_options`. No limit on holds gets shorter than the scenario's, and
/// no timeout longer.
void mix_options(server::Config& config, const Stage& stage, Prng random);

/// No server has a lock delay outside of these two.
Duration shortest_lock_delay(const scenario::Resolved& settings);
Duration longest_lock_delay(const scenario::Resolved& settings);

}  // namespace lockstep::adversary
