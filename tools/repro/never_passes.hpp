#pragma once

#include "tools/repro/repro.hpp"

#include <string>

namespace lockstep::repro {

/// Returns the setting that causes the repro's failure, as a clause: "its store checks no fencing
/// tokens (resource.fencing)". No fix of the code can make such a repro pass, so as a regression it
/// would fail every gate.
///
/// Returns "" if a bug can be the cause, or if [[expect]] names the failure, so that a gate demands
/// it. `outcome` is a run of the repro that fails.
std::string why_it_never_passes(const Repro& repro, const harness::Outcome& outcome);

}  // namespace lockstep::repro
