#pragma once

#include "harness/verdict/tally.hpp"

#include <span>
#include <string>

namespace lockstep::harness {

/// Returns the counts of a verdict as a JSON object. `run`, `explore`, `merge` and `gate` all have
/// it under the key `counts`.
std::string counts_json(std::span<const Tally> tallies);

}  // namespace lockstep::harness
