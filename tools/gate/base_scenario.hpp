#pragma once

#include "scenarios/format/scenario.hpp"

#include <string>
#include <vector>

/// A failure is pre-existing only in a scenario that the change has left as it was. Otherwise a
/// change that turns fencing off would be excused, because the base fails without fencing, too.
namespace lockstep::gate {

/// Where the base's scenarios are.
struct BaseScenarios {
    std::string program;            ///< the baseline, which shows its built-in scenarios
    std::string folder;             ///< the base's checkout; empty: that of `program`, if any
    std::vector<std::string> sets;  ///< as this gate has them
    /// The settings file from which they would come. Empty if they are from the command line, or if
    /// the gate reads no such file.
    std::string settings;
};

/// Returns why the scenario is not known to be the base's, with advice. Returns "" if it is.
std::string why_not_of_base(const scenario::Scenario& scenario, const std::string& name_or_path,
                            const BaseScenarios& base);

}  // namespace lockstep::gate
