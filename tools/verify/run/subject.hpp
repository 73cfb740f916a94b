#pragma once

#include "core/base/result.hpp"
#include "tools/live/explore/episode.hpp"
#include "tools/live/explore/options.hpp"

namespace lockstep::verify {

/// Checks the options of `lockstep verify`, and finds the servers' programs. Runs none.
Result<adapter::Subject> subject_with_application(const adapter::SubjectOptions& options);

}  // namespace lockstep::verify
