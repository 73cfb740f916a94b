#pragma once

#include "properties/facts/property.hpp"
#include "scenarios/world/recorder.hpp"

#include <vector>

namespace lockstep::harness {

/// Fills in the reports of the properties that audits or the tested service have judged. `reports`
/// has one report for each property, in their order.
void add_findings(const world::Recorder& recorder, std::vector<properties::Report>& reports);

}  // namespace lockstep::harness
