#include "serve/ctl/descendants.hpp"

#include "posix/descriptor.hpp"
#include "serve/ctl/failure.hpp"

#include <array>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <string>
#include <string_view>
#include <sys/prctl.h>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::ctl {
namespace {

/// Returns 0 if the process is gone.
pid_t parent_of(pid_t process) {
    const std::string path = "/proc/" + std::to_string(process) + "/stat";
    const posix::Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    std::array<char, 256> line{};
    if (!file || read(file.get(), line.data(), line.size() - 1) <= 0) return 0;
    // "PID (NAME) S PARENT ...". The name may contain brackets.
    const std::string_view text = line.data();
    const std::size_t name_end = text.rfind(')');
    constexpr std::size_t to_parent = 4;
    if (name_end == std::string_view::npos || name_end + to_parent >= text.size()) return 0;
    return std::atoi(&line[name_end + to_parent]);
}

}  // namespace

void adopt_orphans() {
    std::error_code error;
    if (std::filesystem::read_symlink("/proc/self", error) != std::to_string(getpid()))
        throw Failure(Exit::System,
                      "/proc does not show this process, so the job's children could not be "
                      "stopped; mount it with: mount -t proc proc /proc");
    checked(prctl(PR_SET_CHILD_SUBREAPER, 1), "prctl");
}

std::set<pid_t> signal_descendants(int signal, const std::set<pid_t>& spared) {
    const pid_t self = getpid();
    std::set<pid_t> found;
    const auto visit = [&](const std::pair<pid_t, pid_t>& link) {
        const auto [process, parent] = link;
        if (spared.contains(process) || (parent != self && !found.contains(parent))) return false;
        found.insert(process);
        // It may be gone, or belong to another user. The caller looks again in both cases.
        static_cast<void>(kill(process, signal));
        return true;
    };
    // Signalling during the scan leaves a process no time to fork and exit.
    std::vector<std::pair<pid_t, pid_t>> others;
    std::error_code error;
    for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end;
         entry.increment(error)) {
        const pid_t process = std::atoi(entry->path().filename().c_str());
        if (process <= 0) continue;
        const std::pair link{process, parent_of(process)};
        if (!visit(link)) others.push_back(link);
    }
    if (error) throw Failure(Exit::System, "cannot list /proc: " + error.message());
    // Process ids wrap around, so a child may be listed before its parent.
    while (std::erase_if(others, visit) > 0) {
    }
    return found;
}

}  // namespace lockstep::ctl
