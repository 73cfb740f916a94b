#pragma once

#include <sys/types.h>
#include <vector>

namespace lockstep::posix {

/// Returns the parent of a process, or zero if there is no such process.
pid_t parent_of(pid_t process);
/// Returns the children of a process, their children, and so on. Parents come first.
std::vector<pid_t> descendants_of(pid_t process);

/// Kills all descendants of this process but one, and returns their ids when they are gone. This
/// process must be a subreaper, so that it also finds those that went into the background.
std::vector<pid_t> kill_descendants(pid_t spared = 0);

}  // namespace lockstep::posix
