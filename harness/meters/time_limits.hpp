#pragma once

#include "harness/run.hpp"
#include "scenarios/resolve.hpp"

/// Derives the time limits of a run from its settings.
namespace lockstep::harness {

/// Returns properties::Setup::request_time, for a network without losses.
Duration longest_request(const scenario::Resolved& settings);
/// Returns properties::Setup::longest_outage.
Duration longest_outage(const scenario::Resolved& settings);

/// Returns `run.slack`, or more if delays, disks and timers are too slow for it. A value below the
/// default is the user's own demand, and stays as it is.
Duration slack_of(const scenario::Resolved& settings);

/// No service can work with some valid settings, such as a lease that is shorter than a request.
/// For such a run, this removes the violations of time limits, and records the reason as an Effect.
/// Election timeouts that are too alike excuse a run only if its candidates `may_have_tied`.
void excuse_unworkable_settings(const scenario::Resolved& settings, bool may_have_tied,
                                Outcome& outcome);

}  // namespace lockstep::harness
