#pragma once

#include "extras/real/engine/drivers/hosted_engine.hpp"
#include "extras/real/live/own/test.hpp"

#include <filesystem>
#include <functional>

namespace lockstep::real::live {

/// Starts Lockstep's own clients, and causes the fault of the options again and again. The servers
/// must be ready. `folder` is that of the engine's ChildRun. Ends early if `stop` returns true.
Observation follow_script(HostedEngine& engine, const Service& service, const Access& access,
                          const TestOptions& options, const std::filesystem::path& folder,
                          const std::function<bool()>& stop);

}  // namespace lockstep::real::live
