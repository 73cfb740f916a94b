#pragma once

#include "harness/run.hpp"

#include <cstdint>

namespace lockstep::harness {

/// Returns the outcome without the events of other Raft groups, whose terms and logs would be
/// mistaken for this group's. Records that tell nothing take their places, so ordinals stay valid.
Outcome seen_by_group(const Outcome& outcome, std::uint32_t group);

}  // namespace lockstep::harness
