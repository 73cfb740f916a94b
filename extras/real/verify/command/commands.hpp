#pragma once

#include "tools/cli/commands.hpp"

namespace lockstep::real::verify::command {

void add_verify(cli::CommandLine& line);
/// Lets `replay`, `shrink` and `merge` take the files of `verify`. Call it after add_live(), which
/// takes all other files of real programs.
void add_files_of_verify(cli::CommandLine& line);

}  // namespace lockstep::real::verify::command
