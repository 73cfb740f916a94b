#pragma once

#include "tools/testing/verify/moves.hpp"

#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// verify() has no scenarios, and so cannot judge each test that explore() can.
namespace lockstep::tools::testing {

/// Takes the lease and the timeout from the test's settings. Each function returns why verify()
/// must refuse, or "".
std::string fit_to_plan(SearchState& search);
std::string objection_to(const Bounds& bounds);
std::string objection_to(const Plan& plan, const std::vector<std::string>& names);

/// Reads "1.5s", "200ms", "2m" or "1h". A bare number means seconds.
std::optional<Duration> time_in(std::string_view text);

}  // namespace lockstep::tools::testing
