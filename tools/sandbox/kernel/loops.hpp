#pragma once

#include "tools/sandbox/kernel/kernel.hpp"

#include <optional>

/// Only one thread runs at a time, so one that waits for another in a loop without system calls
/// would wait for ever. Such a loop changes nothing, so it can be left at any round. Its thread is
/// parked at one particular instruction, and the number of rounds leaves no trace.
namespace lockstep::sandbox {

struct LoopFinding {
    bool is_loop = false;            ///< then the thread is at Thread::loop_state
    std::optional<int> status = {};  ///< it has stopped for another reason
};

/// Both step a stopped thread for a while. The second is for one that was parked before.
LoopFinding find_loop(Reaper& reaper, Thread& thread);
LoopFinding find_same_loop(Reaper& reaper, Thread& thread);

}  // namespace lockstep::sandbox
