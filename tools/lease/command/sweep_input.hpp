#pragma once

#include "tools/lease/command/commands.hpp"
#include "tools/lease/scenario/scenario_sweep.hpp"

#include <string_view>
#include <vector>

/// Reads the options of `lease SCENARIO`.
namespace lockstep::lease::command {

inline constexpr const char* usual_leases = "2s..60s";

bool has_typed(const LeaseArguments& arguments, std::string_view option);
bool is_replaced_by_renew(const LeaseArguments& arguments, const std::string& set);

/// Loads the scenario for each combination of the values of --vary.
Result<std::vector<Variant>> variants_of(const LeaseArguments& arguments);
Result<lease::month::MonthQuestion> question_of(const LeaseArguments& arguments);

}  // namespace lockstep::lease::command
