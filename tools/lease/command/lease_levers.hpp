#pragma once

#include "tools/lease/advice/report.hpp"
#include "tools/lease/command/commands.hpp"

#include <string>
#include <vector>

namespace lockstep::cli {

/// Suggests other changes, such as "--lock-delay 0s", if no setting meets the targets. Tests each
/// change by repeating the search with the inputs in `world`. Pass null as `world` for a stored
/// report, whose search cannot be repeated.
std::vector<std::string> levers_for(const LeaseArguments& arguments, const lease::Conditions* world,
                                    const lease::Sweep& sweep,
                                    const lease::Conclusions& conclusions);

}  // namespace lockstep::cli
