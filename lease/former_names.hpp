#pragma once

#include "lease/logs/former_names.hpp"
#include "lease/raw_result.hpp"
#include "lease/report.hpp"
#include "lease/statistics.hpp"
#include "text/html.hpp"

/// Names of release d62095c. Only the forwarding headers of cmake/headers.txt include this file.
namespace lockstep::lease {

using Tally = RawResult;
using Told = Conclusions;
using harness::palette;

}  // namespace lockstep::lease
