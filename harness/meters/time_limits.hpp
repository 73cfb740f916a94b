#pragma once

#include "harness/run.hpp"
#include "scenarios/resolve.hpp"

/// Derives the time limits of a run from its settings.
namespace lockstep::harness {

/// Returns the longest time that a request to a healthy service may take, if no message is lost.
/// Zero means that no limit is known.
Duration longest_request(const scenario::Resolved& settings);
/// Returns how long the service may be unavailable while a majority of its servers is healthy
/// (AVAIL-1 in docs/properties.md). Zero means that the service promises no limit.
Duration longest_outage(const scenario::Resolved& settings);

/// Returns the tolerance that is added to time limits. This is `run.slack`, raised if the network,
/// disks or timers are slow. If the user set `run.slack` below its default, it is never raised.
Duration slack_of(const scenario::Resolved& settings);

/// Excuses a run whose settings leave the service no chance to work, such as a lease that is
/// shorter than a request. Removes the run's violations of time limits, and records the reason as
/// an Effect.
///
/// `may_have_tied` says whether the run may have had a split vote. Only then do nearly equal
/// election timeouts count as an excuse.
void excuse_unworkable_settings(const scenario::Resolved& settings, bool may_have_tied,
                                Outcome& outcome);

}  // namespace lockstep::harness
