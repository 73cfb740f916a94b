#pragma once

#include "tools/testing/common/evidence.hpp"
#include "tools/testing/common/plan.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace lockstep::own {

/// Begins each entry of the list.
inline constexpr std::string_view not_judged = "Inconclusive: ";

/// Each lists what the matchers with these names could not judge about that promise, and what the
/// user can do about it. Returns "" if there is nothing to list.
std::string unjudged_exclusion(const Plan& plan, const Evidence& evidence,
                               const std::vector<std::string>& names);
std::string unjudged_updates(const Evidence& evidence, const std::vector<std::string>& names);

/// Returns the kinds of requests that one run has left open about mutual exclusion, and that no
/// other run can settle.
std::vector<std::string> unjudged_kinds(const Evidence& evidence);

}  // namespace lockstep::own
