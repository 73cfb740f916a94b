#pragma once

#include "core/base/strong.hpp"
#include "core/base/time.hpp"

#include <cstdint>
#include <string>

namespace lockstep::sim {

/// Simulated time. Starts at zero. Processes cannot read it.
using SimTime = Instant<struct TrueClock>;
/// Processes are addressed by their node id.
using ProcessId = NodeId;

enum class ProcessKind : std::uint8_t { Server, Client, Resource };
/// After Kill the page cache survives. After Power it is lost.
enum class CrashKind : std::uint8_t { Kill, Power };
/// What the clock of a paused process does.
enum class ClockMode : std::uint8_t { Runs, Frozen };
/// Datagram links behave like UDP, ordered links like TCP.
enum class LinkMode : std::uint8_t { Datagram, Ordered };

/// Number of a program's timer. Each program numbers its own timers from 0.
using TimerId = std::uint32_t;

/// After healing, a service must have a leader within this many election timeouts (LIVE-1).
inline constexpr std::int64_t timeouts_to_recover = 10;

}  // namespace lockstep::sim
