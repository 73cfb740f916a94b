#pragma once

#include "harness/verdict/tally.hpp"
#include "tools/repro/fingerprint.hpp"

#include <cstddef>
#include <string>
#include <vector>

/// Chooses the failures of an exploration that get an explanation. One bug often breaks many
/// promises in the same run, and must not use up all explanations.
namespace lockstep::repro {

/// Returns the failure that stands for the whole run, as one of kind_names(): the earliest
/// violation of safety, or else the bad end, or else the earliest violation.
std::string leading_name(const harness::Failure& failure);

struct Explainable {
    Fingerprint why;
    /// True if leading_name() names this failure in the run that will be explained.
    bool leads = false;
};

/// Returns the position of one candidate for each fingerprint. The first `explained` of them differ
/// as much as possible, and are ordered by gravity: safety, bad ends, others.
///
/// Failures that lead their runs are chosen first: each kind once, then those that differ only in
/// their cause. Among equals, the earlier candidate wins.
std::vector<std::size_t> order_of_explaining(const std::vector<Explainable>& candidates,
                                             std::size_t explained);

}  // namespace lockstep::repro
