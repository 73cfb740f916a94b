#pragma once

#include "extras/advisor/advice/report.hpp"
#include "extras/advisor/command/commands.hpp"

#include <string>
#include <vector>

/// Finds the options of `lease` that were accepted, but did not do all that they say.
namespace lockstep::advisor::command {

/// Returns one sentence for each such option. `plan` is empty if the sweep was read from files.
std::vector<std::string> unused_options(const lease::command::LeaseArguments& arguments,
                                        const SweepPlan& plan, const Sweep& sweep,
                                        const Conclusions& conclusions);

}  // namespace lockstep::advisor::command
