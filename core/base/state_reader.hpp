#pragma once

namespace lockstep {

/// Reads the private fields of the classes that name it as their friend. Only tests define it: an
/// exhaustive search must know whether it has seen a state before.
struct StateReader;

}  // namespace lockstep
