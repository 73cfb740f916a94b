#pragma once

#include "extras/real/engine/servers/kinds.hpp"

#include <span>
#include <string>
#include <vector>

/// One MongoDB without logins. For an application, it is a replica set, which transactions need.
namespace lockstep::real {

std::vector<ServerStep> mongodb_steps(const ServerPlace& place);
std::vector<std::string> mongodb_variables(std::span<const Node> nodes);
/// Returns product and version from the reply to buildInfo, such as "MongoDB 7.0.34".
std::string mongodb_product(const std::string& reply);

}  // namespace lockstep::real
