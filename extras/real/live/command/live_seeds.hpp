#pragma once

#include "extras/real/live/command/commands.hpp"
#include "tools/gate/command/commands.hpp"
#include "tools/repro/command/commands.hpp"

/// Real programs in drawn episodes, and their repros.
namespace lockstep::real::live::command {

/// True if the options ask for drawn episodes, and not for situations or for one chosen fault.
bool draws_episodes(const LiveArguments& arguments);
/// Runs them, and reports. Checks the machine, and catches Ctrl-C.
harness::ExitCode live_seeds(const LiveArguments& arguments);

/// `merge`, for the JSON reports of shards.
bool merges_seeds(const gate::command::MergeArguments& arguments);
harness::ExitCode merge_seeds(const gate::command::MergeArguments& arguments);

/// `replay` and `shrink`, for a file that is a scenario::is_repro_of_programs().
bool replays_programs(const repro::command::ReplayArguments& arguments);
harness::ExitCode replay_programs(const repro::command::ReplayArguments& arguments);
bool shrinks_programs(const repro::command::ShrinkArguments& arguments);
harness::ExitCode shrink_programs(const repro::command::ShrinkArguments& arguments);

}  // namespace lockstep::real::live::command
