#pragma once

#include "core/base/result.hpp"
#include "tools/live/own/test.hpp"

#include <functional>
#include <string>

namespace lockstep::adapter {

/// Does what live::run() does, in a sandbox with the seed of the options. A run that breaks a
/// promise runs twice. Returns an error soon after `stop` has returned true.
Result<live::TestResult> run_scripted(const live::Service& service, const std::string& program,
                                      const live::TestOptions& options, const std::string& history,
                                      const std::function<bool()>& stop);

}  // namespace lockstep::adapter
