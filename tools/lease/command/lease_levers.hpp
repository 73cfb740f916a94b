#pragma once

#include "tools/lease/advice/report.hpp"
#include "tools/lease/command/commands.hpp"

#include <string>
#include <vector>

namespace lockstep::cli {

/// If no setting meets the targets, returns other changes that would help, each with its risk.
/// Repeats the search with each change, and keeps those that succeed. `world` has the inputs. It is
/// null for a stored report, whose search cannot be repeated.
std::vector<std::string> levers_for(const LeaseArguments& arguments, const lease::Conditions* world,
                                    const lease::Sweep& sweep,
                                    const lease::Conclusions& conclusions);

}  // namespace lockstep::cli
