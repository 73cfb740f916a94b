#pragma once

#include "properties/facts/property.hpp"
#include "scenarios/world/recorder.hpp"

#include <string>
#include <vector>

namespace lockstep::harness {

/// Fills in the reports of the properties that audits or the tested service have judged. `reports`
/// has one report for each property, in their order.
void add_findings(const world::Recorder& recorder, std::vector<properties::Report>& reports);

/// Removes early warnings from `reports` if the run also has a more serious failure, so that the
/// user sees that failure. An early warning is a violation of AUDIT-1 or HTTP-1 that detects a bug
/// before the bug does harm. A more serious failure is a stuck run, or any other violation that is
/// not listed in `intended`.
///
/// Call this function only when all verdicts are final.
void drop_needless_warnings(const world::Recorder& recorder,
                            const std::vector<std::string>& intended, bool is_stuck,
                            std::vector<properties::Report>& reports);

}  // namespace lockstep::harness
