#pragma once

#include "cli/commands.hpp"
#include "core/base/result.hpp"

#include "live/explore/episode.hpp"

/// `lockstep live --simulate` with --seeds, or with a --seed that draws its own faults.
namespace lockstep::cli {

/// True if the options ask for drawn episodes, and not for situations or for one chosen fault.
bool draws_episodes(const LiveArguments& arguments);
/// Runs them, and reports. Checks the machine, and catches Ctrl-C.
ExitCode live_seeds(const LiveArguments& arguments);

/// The Subject for Lockstep's own clients. `replay` needs it, too. Defined with `lockstep live`.
Result<adapter::Subject> own_subject(const LiveArguments& arguments);

}  // namespace lockstep::cli
