#pragma once

#include "properties/facts/property.hpp"
#include "scenarios/world/recorder.hpp"

#include <string>
#include <vector>

namespace lockstep::harness {

/// Fills in the reports of the properties that audits or the tested service have judged. `reports`
/// has one report for each property, in their order.
void add_findings(const world::Recorder& recorder, std::vector<properties::Report>& reports);

/// Removes the audits' early warnings from `reports` if the run also fails for another reason: it
/// is stuck, or it violates a property that is not in `intended`. Call this function when all
/// verdicts are final.
void drop_needless_warnings(const world::Recorder& recorder,
                            const std::vector<std::string>& intended, bool is_stuck,
                            std::vector<properties::Report>& reports);

}  // namespace lockstep::harness
