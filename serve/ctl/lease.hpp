#pragma once

#include "core/base/time.hpp"

#include <optional>
#include <string_view>

namespace lockstep::ctl {

struct LeaseLimits {
    Duration shortest;
    Duration longest;
};

/// The limits that a server names when it refuses the length of a lease or of a minimum time; none
/// for other reasons.
std::optional<LeaseLimits> lease_limits_in(std::string_view reason);

}  // namespace lockstep::ctl
