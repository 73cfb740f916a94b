#pragma once

#include "support/text/utf8.hpp"
#include "tools/history/judge_file.hpp"
#include "tools/history/read/numbering.hpp"

/// Names of release d62095c. Only the forwarding headers of cmake/headers.txt include this file.
namespace lockstep::history {

using Judgement = HistoryReport;
using Names = Numbering;
using Told = Progress;
using lockstep::is_utf8;

}  // namespace lockstep::history
