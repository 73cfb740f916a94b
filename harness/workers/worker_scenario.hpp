#pragma once

#include "harness/catalogue.hpp"
#include "scenarios/format/scenario.hpp"

#include <optional>
#include <string>
#include <vector>

namespace lockstep::harness {

/// Gives the scenario its worker, if it has or gets one. Call this before `sets` are applied.
/// `embedded` is the scenario's file, or null for a file of the user.
void fit_to_worker(scenario::Scenario& scenario, const CatalogueFile* embedded,
                   const std::vector<std::string>& sets);
scenario::Checked check_worker(const scenario::Scenario& scenario);

}  // namespace lockstep::harness
