#pragma once

#include "core/base/time.hpp"

#include <optional>
#include <string_view>

namespace lockstep::input {

/// Returns how far a zone is ahead of UTC, by its abbreviation in upper or lower case: "CEST".
std::optional<Duration> zone_named(std::string_view name);

}  // namespace lockstep::input
