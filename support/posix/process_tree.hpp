#pragma once

#include <set>
#include <sys/types.h>
#include <vector>

namespace lockstep::posix {

/// Lets this process inherit all orphans below it, so that no descendant can leave its tree by
/// setsid() or a double fork. Returns as a system call does.
int adopt_orphans();

/// False if /proc is missing, or belongs to another namespace. No descendants are found then.
bool proc_shows_this_process();

/// Returns the parent of a process, or zero if the process is gone or hidden.
pid_t parent_of(pid_t process);
/// Returns the children of a process, their children, and so on. Parents come first.
std::vector<pid_t> descendants_of(pid_t process);

/// Asks the kernel and not /proc. A child counts until it is reaped.
bool has_children();

struct Descendants {
    std::set<pid_t> found;
    bool out_of_reach = false;  ///< we may not send signals to one of them
};

/// Sends the signal to all descendants of this process, each after its parent, and returns them.
/// Signal 0 only lists them. Leaves out the `spared` ones and their descendants. `child` is a child
/// that the caller knows of and has not reaped, or 0. Throws if /proc cannot be listed.
///
/// With hidepid, /proc hides even our own processes if they are not dumpable. The children of this
/// process and of visible ones are found anyway. A hidden child of a hidden process is found once
/// its parent has ended, so repeat SIGKILL until nothing is left.
Descendants signal_descendants(int signal, const std::set<pid_t>& spared = {}, pid_t child = 0);

/// Kills all descendants of this process, except `spared` and those below it. Returns their ids
/// when they are gone. Call adopt_orphans() before starting them.
std::vector<pid_t> kill_descendants(pid_t spared = 0);

}  // namespace lockstep::posix
