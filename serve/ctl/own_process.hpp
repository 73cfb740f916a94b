#pragma once

#include <span>

/// For the processes that lockstepctl forks.
namespace lockstep::ctl {

/// Changes the name and the command line that `ps` and `pkill` see. `arguments` are those of
/// main().
void rename_process(const char* name, std::span<char*> arguments);

/// Closes all descriptors but `kept`, so that no reader of a pipe waits for this process. The
/// standard streams become /dev/null.
void drop_descriptors(int kept = -1);

/// Keeps all descendants in the tree of this process. Throws if /proc cannot show that tree.
void become_reaper();

}  // namespace lockstep::ctl
