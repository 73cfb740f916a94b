#pragma once

#include "tools/live/situations/engine.hpp"
#include "tools/live/situations/setup.hpp"

#include <filesystem>
#include <memory>

namespace lockstep::adapter {

/// Returns an engine that runs processes of this machine in real time, each client behind a proxy.
/// `folder` is for temporary files. Use it below a posix::Child::keeper, which removes what the
/// clients leave.
std::unique_ptr<Engine> make_real_engine(const Setup& setup, const std::filesystem::path& folder,
                                         const std::filesystem::path& log);

}  // namespace lockstep::adapter
