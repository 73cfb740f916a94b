#pragma once

#include "extras/real/engine/drivers/hosted_engine.hpp"
#include "extras/real/engine/setup.hpp"

#include <filesystem>
#include <memory>

namespace lockstep::real::live {

/// Returns an engine that runs processes of this machine in real time, each client behind a proxy.
/// `folder` is for temporary files. Use it in a ChildRun. With `own_clients`, there are no proxies,
/// and each server and each of these clients is a machine of a Network.
std::unique_ptr<HostedEngine> make_real_engine(const Setup& setup,
                                               const std::filesystem::path& folder,
                                               const std::filesystem::path& log,
                                               std::size_t own_clients = 0);

}  // namespace lockstep::real::live
