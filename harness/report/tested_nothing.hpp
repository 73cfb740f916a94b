#pragma once

#include "harness/verdict.hpp"
#include "harness/verdict/tally.hpp"

/// Exit code 0 means that the test took place. These are the reasons why it may not have, although
/// all runs went as expected. A scenario declares that it intends one by requiring its mark.
namespace lockstep::harness {

/// Inconclusive if a listed fault broke an assumption, and so excused a broken promise, or left
/// neither of the two promises to judge.
Verdict doubts_of_assumptions(const Tally& tally);

/// Inconclusive if no worker finished its work in any run.
Verdict doubts_of_work(const Tally& tally);

}  // namespace lockstep::harness
