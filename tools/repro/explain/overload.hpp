#pragma once

#include "tools/repro/explain/telling.hpp"

namespace lockstep::repro {

/// If messages waited long for a server's processor (cluster.message_cost) before a time limit was
/// missed, tells the longest of these waits.
void tell_overload(Telling& telling);

}  // namespace lockstep::repro
