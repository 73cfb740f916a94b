#pragma once

#include "harness/verdict/tally.hpp"

#include <span>
#include <string>
#include <vector>

/// Says in plain words what went wrong in failed runs, so that a verdict accounts for each of them.
namespace lockstep::harness {

/// Names the harm to locks and data. If there was none, names the first thing that went wrong.
Harm harm_of(const Outcome& outcome, std::span<const properties::PropertyId> unexpected);
void add_harm(std::vector<Harm>& all, const Harm& harm);
/// Sums up several scenarios. The commonest harm comes first.
std::vector<Harm> harms_of(std::span<const Tally> tallies);

}  // namespace lockstep::harness
