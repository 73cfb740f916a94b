#pragma once

#include "core/base/result.hpp"
#include "extras/real/engine/servers/kinds.hpp"

#include <string>
#include <vector>

/// Kubernetes' API server with its etcd, on one node. There are no controllers and no pods.
namespace lockstep::real {

/// Returns the path of kube-apiserver, and runs it to learn its version. `given` is the user's
/// choice of a program or its folder, or empty.
Result<std::string> find_api_server(const ServerKind& kind, const std::string& given);
std::vector<ServerStep> kubernetes_steps(const ServerPlace& place);
/// See ServerKind::client_settings.
std::vector<std::string> kubernetes_client_settings(const Node& entrance);

}  // namespace lockstep::real
