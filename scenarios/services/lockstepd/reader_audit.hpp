#pragma once

#include "core/base/prng.hpp"
#include "core/node/config.hpp"

#include <cstddef>
#include <span>

/// Gives a node's readers what no client or peer of a run sends. A finding is a failed assertion.
namespace lockstep::services::lockstepd {

/// Spells a random call with values at their limits, and with at most one flaw. The node must read
/// exactly what was meant, or refuse the call and name the flaw.
void audit_parser(const node::Config& config, Prng& luck);

/// Damages a copy of a valid frame, and asserts that the node `own` refuses this copy.
void audit_frame(std::span<const std::byte> frame, const node::Config& own, Prng& luck);

}  // namespace lockstep::services::lockstepd
