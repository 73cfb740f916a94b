#pragma once

#include <set>
#include <sys/types.h>

namespace lockstep::ctl {

/// Lets this process inherit all orphans below it, so that no descendant can leave its tree by
/// setsid() or a double fork. Throws if /proc cannot show that tree.
void adopt_orphans();

/// Sends the signal to all descendants of this process, each after its parent, and returns them.
/// Signal 0 only lists them. Leaves out the `spared` ones and their descendants.
std::set<pid_t> signal_descendants(int signal, const std::set<pid_t>& spared = {});

}  // namespace lockstep::ctl
