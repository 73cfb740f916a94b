#pragma once

#include "core/base/result.hpp"

#include <optional>

namespace lockstep::real::live::command {

/// A static build has the clients of real servers in a second program, lockstep-live. Replaces this
/// process by that program, or returns why it cannot. Returns std::nullopt if this program runs
/// `live` itself.
Result<void> hand_over_live(char** argv);

}  // namespace lockstep::real::live::command
