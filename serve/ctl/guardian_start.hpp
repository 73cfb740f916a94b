#pragma once

#include "serve/ctl/guardian_protocol.hpp"
#include "support/posix/descriptor.hpp"

#include <span>
#include <sys/types.h>

/// `pidof`, `killall PATH` and `start-stop-daemon --exec` select processes by their executable,
/// which a fork shares with the wrapper. The witness would take their SIGTERM for one that the job
/// has got too, and their SIGKILL would leave nobody to stop the job's children. So the guardian
/// runs this program through the dynamic loader, as ld.so(8) describes. Its executable is then the
/// loader.
namespace lockstep::ctl {

struct StartedGuardian {
    pid_t process = 0;
    posix::Descriptor socket;
};

/// Falls back to a plain fork if the loader cannot run this program. Call it before any thread.
StartedGuardian start_guardian(const Job& job);

/// Does not return if start_guardian() has started this process. `arguments` are those of main().
void run_if_guardian(std::span<char*> arguments);

}  // namespace lockstep::ctl
