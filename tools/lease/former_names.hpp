#pragma once

#include "support/text/html.hpp"
#include "tools/lease/advice/report.hpp"
#include "tools/lease/logs/former_names.hpp"
#include "tools/lease/model/raw_result.hpp"
#include "tools/lease/model/statistics.hpp"

/// Names of release d62095c. Only the forwarding headers of cmake/headers.txt include this file.
namespace lockstep::lease {

using Tally = RawResult;
using Told = Conclusions;
using harness::palette;

}  // namespace lockstep::lease
