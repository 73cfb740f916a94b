#pragma once

#include "extras/real/live/own/service.hpp"

#include <cstddef>
#include <cstdint>
#include <string>

namespace lockstep::real::live {

/// What clients do while they have the lock. The simulator has workloads with these names, too.
enum class Workload : std::uint8_t {
    Counter,   ///< reads a number from the store, and writes the next one
    Election,  ///< the leader keeps the lock for long, and writes again and again
    Cron,      ///< a job for each tick of the clock. The store remembers the last one
};

/// The name in the simulator, such as "counter".
std::string name_of(Workload workload);

struct WorkerOptions {
    std::size_t client = 0;   ///< counts from 0
    std::string folder = {};  ///< with the store's socket, the WorkGate and the history
    LockOptions lock = {};
    Workload workload = Workload::Counter;
    /// A careful client meets the WorkGate after its last check, where only a pause can delay it.
    /// Otherwise the gate is part of the work before that check.
    bool gate_after_check = false;
    std::uint64_t seed = 0;  ///< decides how long the client works and rests
    /// Not zero: each piece of work takes up to this time. Otherwise most take a few milliseconds.
    Duration longest_work = {};
    bool tells_steps = false;  ///< see ClientNews::Kind
    std::string name = {};     ///< in the history
};

/// Files in that folder.
inline constexpr const char* store_socket = "store";
std::string history_file(std::size_t client);

/// A client process. Records each call, and prints ClientNews. Ends after SIGTERM.
int work(Remote& service, const WorkerOptions& options);

}  // namespace lockstep::real::live
