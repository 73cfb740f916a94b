#pragma once

#include "harness/run.hpp"
#include "scenarios/resolve.hpp"

#include <string>

namespace lockstep::harness {

/// Returns "old, new from 3.204 s" for a server of an upgrade, and "" for all other processes. The
/// outcome must have a log.
std::string versions_of(const Outcome& outcome, const scenario::Resolved& settings,
                        sim::ProcessId server);
/// Says which commit the old version is, and who ran which version. Empty without an upgrade.
std::string versions_text(const Outcome& outcome, const scenario::Resolved& settings);

}  // namespace lockstep::harness
