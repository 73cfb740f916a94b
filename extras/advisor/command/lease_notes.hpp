#pragma once

#include "extras/advisor/advice/report.hpp"
#include "extras/advisor/command/commands.hpp"

#include <string>
#include <vector>

/// Finds the options of `lease` that were accepted, but did not do all that they say.
namespace lockstep::cli {

/// Returns one sentence for each such option. `plan` is empty if the sweep was read from files.
std::vector<std::string> unused_options(const LeaseArguments& arguments,
                                        const lease::SweepPlan& plan, const lease::Sweep& sweep,
                                        const lease::Conclusions& conclusions);

}  // namespace lockstep::cli
