#pragma once

#include "tools/lease/command/commands.hpp"

namespace lockstep::lease::command {

/// True if the command names a scenario, or an option that needs one.
bool is_about_scenario(const LeaseArguments& arguments);
harness::ExitCode sweep_leases(const LeaseArguments& arguments);

}  // namespace lockstep::lease::command
