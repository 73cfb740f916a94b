#pragma once

#include "tools/repro/timeline/model.hpp"
#include "tools/repro/timeline/timeline.hpp"

#include <cstddef>
#include <string>

namespace lockstep::repro::timeline {

/// Returns the run as the page's script reads it: JSON, compressed by zlib, in base64. If that
/// needs more than `room` bytes, leaves out what is far from the violation. docs/repro.md
/// describes the order.
std::string page_data(const harness::Outcome& outcome, const scenario::Resolved& settings,
                      const TimelineOptions& options, const Model& model, std::size_t room);

}  // namespace lockstep::repro::timeline
