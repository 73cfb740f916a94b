#pragma once

#include "harness/services.hpp"

#include <string>

namespace lockstep::harness {

/// Adds a service that comes with Lockstep, but that not every program of `harness` should have to
/// compile. As with the models, a user's service of this name keeps the name. A second call does
/// nothing.
void add_built_in(const std::string& name, MakeService make, world::ServiceFace face);

}  // namespace lockstep::harness
