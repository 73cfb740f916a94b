#pragma once

#include "harness/run.hpp"
#include "scenarios/resolve.hpp"

/// Derives the time limits of a run from its settings.
namespace lockstep::harness {

/// Returns the longest time that a request to a healthy service may take, if no message is lost.
/// Zero means that no limit is known.
Duration longest_request(const scenario::Resolved& settings);
/// Returns how long after its grant a waiter may learn of it, if no message is lost (WAKE-2).
Duration time_for_notice(const scenario::Resolved& settings);
/// Returns how long the service may be unavailable while a majority of its servers is healthy
/// (AVAIL-1 in docs/properties.md). Zero means that the service promises no limit.
Duration longest_outage(const scenario::Resolved& settings);

/// Returns the tolerance that is added to time limits. This is `run.slack`, raised if the network,
/// disks or timers are slow. If the user set `run.slack` below its default, it is never raised.
Duration slack_of(const scenario::Resolved& settings);

/// True if the settings can keep a correct service from refusing a call in time. AVAIL-1 then gives
/// no verdict on a late release or acquire, and still judges the other calls.
bool may_hide_refusals(const scenario::Resolved& settings);

/// Removes violations of time limits from `outcome` if the settings made it impossible for the
/// service to work. An example is a lease that is shorter than a round trip. Records the cause in
/// `outcome.effects`.
///
/// Pass true for `may_have_tied` if the run may have had a split vote. If it is false, nearly equal
/// election timeouts are not accepted as a cause.
void excuse_unworkable_settings(const scenario::Resolved& settings, bool may_have_tied,
                                Outcome& outcome);

}  // namespace lockstep::harness
