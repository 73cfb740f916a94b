#pragma once

#include "tools/repro/explain/telling.hpp"

#include <vector>

/// What shortly before a violation has set it up, whatever the property. These steps come in
/// addition to those of the property's own story. Both functions return their places.
namespace lockstep::repro {

/// Adds the longest delays that no fault of the story accounts for. If one of them can explain a
/// missed time limit, the cause says so, and blames no code.
std::vector<Place> tell_delays(Telling& t);

/// Adds what servers have decided by themselves: to step down, to begin or give up a transfer, to
/// give up a silent connection, or to let a lease in focus expire.
std::vector<Place> tell_decisions(Telling& t);

}  // namespace lockstep::repro
