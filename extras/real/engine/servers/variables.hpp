#pragma once

#include "extras/real/engine/servers/kinds.hpp"

#include <span>
#include <string>
#include <vector>

/// The variables with which a user's program finds its servers. See ServerKind::variables.
namespace lockstep::real {

/// Returns PREFIXHOST and PREFIXPORT, followed by `more`.
std::vector<std::string> host_and_port(const char* prefix, const Node& node,
                                       const std::vector<std::string>& more);

std::vector<std::string> redis_variables(std::span<const Node> nodes);
std::vector<std::string> redlock_variables(std::span<const Node> nodes);
std::vector<std::string> sentinel_variables(std::span<const Node> nodes);
std::vector<std::string> etcd_variables(std::span<const Node> nodes);
std::vector<std::string> zookeeper_variables(std::span<const Node> nodes);
std::vector<std::string> lockstepd_variables(std::span<const Node> nodes);
std::vector<std::string> consul_variables(std::span<const Node> nodes);
std::vector<std::string> postgres_variables(std::span<const Node> nodes);

}  // namespace lockstep::real
