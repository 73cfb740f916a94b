#pragma once

#include "extras/real/wire/wire.hpp"

#include <string_view>
#include <vector>

namespace lockstep::real {

/// Returns the keys of a command of Redis, and whether it only reads. The command is not empty.
Wire::Words redis_access(const std::vector<std::string_view>& command);

/// True for EVAL and its kind. The name is in lower case.
bool runs_script(std::string_view name);

}  // namespace lockstep::real
