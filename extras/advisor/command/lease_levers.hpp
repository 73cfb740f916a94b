#pragma once

#include "extras/advisor/advice/report.hpp"
#include "extras/advisor/command/commands.hpp"

#include <string>
#include <vector>

namespace lockstep::advisor::command {

/// If no setting meets the user's targets, suggests changes that would help, such as
/// "--lock-delay 0s". Tests each change by repeating the search with the inputs in `world`.
/// `world` is null for a report that was loaded from a file, because its search cannot be repeated.
std::vector<std::string> levers_for(const lease::command::LeaseArguments& arguments,
                                    const Conditions* world, const Sweep& sweep,
                                    const Conclusions& conclusions);

}  // namespace lockstep::advisor::command
