#pragma once

#include "harness/verdict.hpp"
#include "harness/verdict/tally.hpp"

#include <string_view>

/// What simulated runs mean for a command. A command merges the parts that apply to it.
namespace lockstep::harness {

/// Judges a run that stands alone. It must show each failure that its scenario intends.
Verdict verdict_of(const Outcome& outcome, const Demands& demands);

/// The runs that were not as expected.
Verdict failures_of(const Tally& tally);
/// What single runs leave in doubt, so that further runs cannot clear it: a crash that did not
/// repeat, or a time limit that was missed under tight settings. `remedy` ends the texts of the
/// latter, which have fingerprints.
Verdict doubts_of_runs(const Tally& tally, std::string_view remedy = "");
/// What only all runs of a scenario can show: that workers got locks, that each property which is
/// expected to hold was put to the test, and what the tally's review has found.
Verdict doubts_of_whole(const Tally& tally);
/// Whether required marks, intended failures and planned faults came often enough. The gate has
/// minimums in place of this.
Verdict doubts_of_coverage(const Tally& tally);
/// All four together.
Verdict verdict_of(const Tally& tally);

}  // namespace lockstep::harness
