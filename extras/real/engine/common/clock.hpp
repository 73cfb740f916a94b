#pragma once

#include "core/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <thread>

/// Tests a real lock service (`lockstep live`): starts its servers and clients as processes of this
/// machine, causes faults, and judges the history of the clients.
namespace lockstep::real {

/// Nanoseconds of the monotonic clock, which all processes of this machine share.
inline std::int64_t now_ns() {
    return std::chrono::steady_clock::now().time_since_epoch() / std::chrono::nanoseconds(1);
}

inline void sleep_for(Duration span) {
    std::this_thread::sleep_for(std::chrono::nanoseconds(span.ns));
}

}  // namespace lockstep::real
