#pragma once

#include "scenarios/format/resolve.hpp"

namespace lockstep::harness {

/// Returns the tolerance that is added to time limits. This is `run.slack`, raised if the network,
/// disks or timers are slow. If the user set `run.slack` below its default, it is never raised.
Duration slack_of(const scenario::Resolved& settings);

}  // namespace lockstep::harness
