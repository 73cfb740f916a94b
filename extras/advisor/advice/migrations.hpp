#pragma once

#include <nlohmann/json_fwd.hpp>

namespace lockstep::advisor {

/// Gives the report of an earlier release all keys that report_json.cpp always writes. Figures that
/// the release did not compute stay absent. Throws the JSON library's exceptions for a bad report.
void migrate_report(nlohmann::ordered_json& report);

}  // namespace lockstep::advisor
