#pragma once

#include "tools/gate/gate.hpp"

#include <string>
#include <vector>

namespace lockstep::harness {

/// Says what the runs of a gate prove, the answer first. Each run is in exactly one sentence.
/// Returns nothing unless the gate has passed, because no other gate vouches for anything.
std::vector<std::string> verdict_sentences(const GateReport& report);

/// Names the further main promises that the runs of the first sentence's subject have kept within
/// its assumptions: "no lost update, no herd". Returns "" if there are none.
std::string also_held_text(const GateReport& report);

}  // namespace lockstep::harness
