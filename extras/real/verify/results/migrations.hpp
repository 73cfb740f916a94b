#pragma once

#include "extras/real/verify/results/application_repro.hpp"

#include <string>
#include <vector>

namespace lockstep::real::verify {

/// A repro of format 3 has its faults at requests as [[fault]] tables with triggers. This moves
/// them to the episode's choices. `programs` are the names of program_names().
void migrate_faults(ApplicationRepro& repro, const std::vector<std::string>& programs);

}  // namespace lockstep::real::verify
