#pragma once

#include "harness/run.hpp"
#include "scenarios/format/resolve.hpp"

#include <string>

namespace lockstep::repro::command {

/// Tells how to make each seed strike where this one did, for the first faults whose place the seed
/// has chosen. Returns whole lines, or "". The outcome needs a log.
std::string pin_lines(const harness::Outcome& outcome, const scenario::Resolved& settings,
                      std::size_t width);

}  // namespace lockstep::repro::command
