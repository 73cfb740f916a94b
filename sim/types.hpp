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

/// If a client has several workers, each has an id for its name. Nothing can be sent to such an id.
/// Slots count from 1; with zero, this returns the process itself.
constexpr ProcessId worker_id(ProcessId process, std::uint32_t slot) {
    return ProcessId(process.value | slot << 16);
}
constexpr ProcessId process_of(ProcessId worker) {
    return ProcessId(worker.value & 0xffff);
}
constexpr std::uint32_t worker_slot(ProcessId worker) {
    return worker.value >> 16;
}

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
