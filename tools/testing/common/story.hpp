#pragma once

#include "tools/testing/common/run.hpp"

#include <string>

namespace lockstep::tools::testing {

/// Returns the report of an objection: a heading with `where`, the story and the cause.
std::string report_of(const Run& run, const Journal::Violation& violation, const std::string& where,
                      const std::string& more_cause = "");

}  // namespace lockstep::tools::testing
