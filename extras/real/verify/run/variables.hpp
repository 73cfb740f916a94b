#pragma once

#include "extras/real/engine/servers/kinds.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/sandbox/world.hpp"

#include <string>
#include <vector>

namespace lockstep::real::verify {

/// Returns how to start a user's command on the machine of that name, so that it finds the servers.
/// `nodes` are those of all parts of the setup, in order.
sandbox::Launch launch_of(const std::string& command, const std::string& machine,
                          const real::Setup& setup, const std::vector<real::Node>& nodes);

}  // namespace lockstep::real::verify
