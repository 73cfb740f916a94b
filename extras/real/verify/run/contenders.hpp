#pragma once

#include "extras/real/verify/run/request.hpp"

#include <span>
#include <string_view>

namespace lockstep::real::verify {

/// False if none of this program's requests can have been for a lock. Lockstep does not know the
/// programs' locks, so each request that may change a server counts. A read counts only if
/// another program changes the key or table that it names.
bool may_have_asked_for_lock(std::string_view who, std::span<const Request> requests);

}  // namespace lockstep::real::verify
