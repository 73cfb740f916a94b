#pragma once

#include <set>
#include <sys/types.h>

namespace lockstep::ctl {

/// Lets this process inherit all orphans below it, so that no descendant can leave its tree by
/// setsid() or a double fork. Throws if /proc cannot show that tree.
void adopt_orphans();

struct Descendants {
    std::set<pid_t> found;
    bool out_of_reach = false;  ///< we may not send signals to one of them
};

/// Sends the signal to all descendants of this process, each after its parent, and returns them.
/// Signal 0 only lists them. Leaves out the `spared` ones and their descendants. `child` is a child
/// that the caller knows of and has not reaped, or 0.
///
/// With hidepid, /proc hides even our own processes if they are not dumpable. The children of this
/// process and of visible ones are found anyway. A hidden child of a hidden process is found once
/// its parent has ended, so repeat SIGKILL until nothing is left.
Descendants signal_descendants(int signal, const std::set<pid_t>& spared = {}, pid_t child = 0);

/// Asks the kernel and not /proc. A child counts until it is reaped.
bool has_children();

}  // namespace lockstep::ctl
