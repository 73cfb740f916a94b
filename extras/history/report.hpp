#pragma once

#include "extras/history/judge_file.hpp"
#include "support/text/text.hpp"

#include <string>

namespace lockstep::history {

/// Describes the result for people: the verdicts with their evidence, and the lines that show it.
std::string report_text(const HistoryReport& report, const text::Paint& paint);
/// Returns the same as one JSON object.
std::string report_json(const HistoryReport& report);

}  // namespace lockstep::history
