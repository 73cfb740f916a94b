#pragma once

#include "tools/testing/common/evidence.hpp"
#include "tools/testing/common/plan.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace lockstep::own {

/// Begins each entry of the list.
inline constexpr std::string_view not_judged = "Not judged: ";

/// Lists what the matchers with these names had to let pass, and how the user can judge it. Returns
/// "" if there is nothing to list.
std::string unjudged_text(const Plan& plan, const Evidence& evidence,
                          const std::vector<std::string>& names);

}  // namespace lockstep::own
