#pragma once

#include "harness/report/batch.hpp"

#include <string>
#include <vector>

namespace lockstep::harness {

/// True for a user's file, for the scenario of a user's worker, and for a built-in scenario that
/// --set has changed. But with another service, nobody expects each built-in fault to fire.
bool is_users_scenario(const Repeat& repeat);

/// Returns a warning for each [[fault]] of the users' scenarios that fired in no run.
std::vector<std::string> unfired_warnings(const Batch& batch, bool with_judged = false);
/// `listed` is the position in Scenario::faults.
std::string unfired_text(std::size_t listed, std::string_view kind, std::uint64_t runs);

}  // namespace lockstep::harness
