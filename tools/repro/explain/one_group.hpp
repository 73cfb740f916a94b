#pragma once

#include "harness/run.hpp"

#include <cstdint>

namespace lockstep::repro {

/// Returns the outcome without the events of other Raft groups, whose terms and logs would be
/// mistaken for this group's. Records that tell nothing take their places, so ordinals stay valid.
harness::Outcome seen_by_group(const harness::Outcome& outcome, std::uint32_t group);

}  // namespace lockstep::repro
