#pragma once

#include "tools/sandbox/world.hpp"

#include <cstdint>
#include <unistd.h>

namespace lockstep::sandbox {

/// No kernel has a system call of this number.
inline constexpr long request_call = 0x4c53;

/// For a guest: asks the function of World::on_request(). Returns -1 outside a world.
inline std::int64_t request(const Request& words) {
    return ::syscall(request_call, words[0], words[1], words[2], words[3]);
}

}  // namespace lockstep::sandbox
