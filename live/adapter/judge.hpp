#pragma once

#include "live/adapter/setup.hpp"
#include "live/adapter/trace.hpp"
#include "live/adapter/verdict.hpp"

#include <string>

namespace lockstep::adapter {

/// Finds the clients that relied on the lock at the same time, and says which of them is to blame.
Verdict judge_holds(const Trace& trace, const Setup& setup);

/// Says how and when the first holder stopped relying on the lock, for a situation that passed.
std::string fate_of_first_holder(const Trace& trace, const Setup& setup);

}  // namespace lockstep::adapter
