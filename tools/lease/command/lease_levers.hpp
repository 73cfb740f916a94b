#pragma once

#include "tools/lease/advice/report.hpp"
#include "tools/lease/command/commands.hpp"

#include <string>
#include <vector>

namespace lockstep::cli {

/// If no setting meets the targets, returns what the user could change so that one does, each with
/// its risk. It asks the question again with each change, and names only those that succeed.
/// `world` has the inputs. It is null for a stored report, whose question cannot be asked again.
std::vector<std::string> levers_for(const LeaseArguments& arguments, const lease::Conditions* world,
                                    const lease::Sweep& sweep,
                                    const lease::Conclusions& conclusions);

}  // namespace lockstep::cli
