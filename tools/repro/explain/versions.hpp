#pragma once

#include "harness/run.hpp"
#include "scenarios/format/resolve.hpp"

#include <string>

namespace lockstep::repro {

/// Describes which versions the server ran, as in "old, new from 3.204 s". Returns "" if the run
/// has no upgrade, or the process is not a server. `outcome` must have a log.
std::string versions_of(const harness::Outcome& outcome, const scenario::Resolved& settings,
                        sim::ProcessId server);
/// True if the process is a client with the code of one version.
bool has_client_version(const harness::Outcome& outcome, const scenario::Resolved& settings,
                        sim::ProcessId process);
/// Describes the upgrade in this run: the commit of the old version, and which server ran which
/// version. Returns "" if the run has no upgrade.
std::string versions_text(const harness::Outcome& outcome, const scenario::Resolved& settings);

}  // namespace lockstep::repro
