#pragma once

namespace lockstep::adversary {

/// Lets scenarios say `service = "adversary"`. They then run Lockstep's own core under a scheduler
/// that owns each message, sync and clock (docs/adversary.md), in place of the simulator.
void add_adversary();

}  // namespace lockstep::adversary
