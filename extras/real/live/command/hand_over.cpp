#include "extras/real/live/command/hand_over.hpp"

#include "core/base/format.hpp"
#include "extras/real/live/own/linkage.hpp"
#include "support/posix/child.hpp"

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <system_error>
#include <unistd.h>

namespace lockstep::real::live::command {

Result<void> hand_over_live(char** argv) {
    if (!clients_are_elsewhere()) return {};
    std::error_code unknown;
    const auto self = std::filesystem::read_symlink("/proc/self/exe", unknown);
    const auto folder = self.parent_path();
    ::setenv(posix::first_program_variable, self.c_str(), 1);
    // The places in a build folder, in the archive, after installing, and for a user's own program.
    for (const char* place : {".", "libexec", "../libexec/lockstep", "/usr/libexec/lockstep"}) {
        const auto program = folder / place / "lockstep-live";
        if (program.is_relative() || !std::filesystem::exists(program, unknown)) continue;
        ::execv(program.c_str(), argv);
        return Error{fmt::format("cannot be started: {}", std::strerror(errno)), program.string()};
    }
    return Error{
        "`live` needs the program lockstep-live, which is not beside this one; unpack the whole "
        "archive and link to `lockstep` instead of copying it, or install the .deb",
        folder.string()};
}

}  // namespace lockstep::real::live::command
