#pragma once

#include "harness/result/overall_verdict.hpp"
#include "harness/verdict/tally.hpp"

#include <string_view>

/// What simulated runs mean for a command. Many runs also need settle().
namespace lockstep::harness {

/// Judges a run that stands alone. It must show each failure that its scenario intends.
OverallVerdict verdict_of(const Outcome& outcome, const Demands& demands);

/// The runs that were not as expected.
OverallVerdict failures_of(const Tally& tally);
/// What single runs leave in doubt, so that further runs cannot clear it: a crash that did not
/// repeat, or a time limit that was missed under tight settings. `remedy` ends the texts of the
/// latter, which have fingerprints.
OverallVerdict why_runs_are_inconclusive(const Tally& tally, std::string_view remedy = "");
/// Returns the few demands that even a single run must meet, if it does not.
std::vector<std::string> why_run_is_inconclusive(const Tally& tally);

}  // namespace lockstep::harness
