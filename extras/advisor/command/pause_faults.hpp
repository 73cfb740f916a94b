#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/logs/series/read.hpp"

#include <string>
#include <vector>

namespace lockstep::advisor::command {

/// Returns [[fault]] tables with frequencies, as if each worker had the pauses of this log.
Result<std::string> pauses_as_faults(const std::vector<logs::Summary>& summaries);

}  // namespace lockstep::advisor::command
