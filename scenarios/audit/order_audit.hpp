#pragma once

#include "core/base/prng.hpp"

namespace lockstep::audit {

/// Gives random orders to a small table of its own, and compares each effect with a simple model.
/// Keys, callers and sessions often collide, which they almost never do in a run.
void play_orders(Prng& luck);

}  // namespace lockstep::audit
