#pragma once

#include "extras/real/episodes/repro.hpp"
#include "tools/repro/command/commands.hpp"

/// `replay` and `shrink` for a repro of real programs.
namespace lockstep::real::episodes {

/// These read the file into `repro`, which is an empty one of the tool that wrote it.
harness::ExitCode replay_episode(const repro::command::ReplayArguments& arguments, Repro& repro);
harness::ExitCode shrink_episode(const repro::command::ShrinkArguments& arguments,
                                 const std::shared_ptr<Repro>& repro);

}  // namespace lockstep::real::episodes
