#pragma once

#include "properties/facts/property.hpp"
#include "scenarios/world/recorder.hpp"

#include <string>
#include <vector>

namespace lockstep::harness {

/// Fills in the reports of the properties that audits or the tested service have judged. `reports`
/// has one report for each property, in their order.
void add_findings(const world::Recorder& recorder, std::vector<properties::Report>& reports);

/// An early warning is a violation of AUDIT-1 or HTTP-1 that detects a bug before it does harm.
/// This function removes such warnings from `reports` if the run fails anyway, so that the harm
/// itself is reported. A run fails anyway if it is stuck, or if it violates another property that
/// is not in `intended`. Call this function when all verdicts are final.
void drop_needless_warnings(const world::Recorder& recorder,
                            const std::vector<std::string>& intended, bool is_stuck,
                            std::vector<properties::Report>& reports);

}  // namespace lockstep::harness
