#pragma once

#include "harness/verdict/tally.hpp"

#include <span>
#include <string>
#include <vector>

/// Describes in plain words what went wrong in each failed run, such as "a lease ended early".
namespace lockstep::harness {

/// Describes how a failed run harmed locks or data. If it harmed neither, describes the run's first
/// failure instead.
Harm harm_of(const Outcome& outcome, std::span<const properties::PropertyId> unexpected);
void add_harm(std::vector<Harm>& all, const Harm& harm);
/// Adds up the harms of several scenarios, and returns them with the most frequent first.
std::vector<Harm> harms_of(std::span<const Tally> tallies);

}  // namespace lockstep::harness
