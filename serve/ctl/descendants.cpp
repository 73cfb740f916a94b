#include "serve/ctl/descendants.hpp"

#include "posix/descriptor.hpp"
#include "serve/ctl/failure.hpp"

#include <array>
#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <string>
#include <string_view>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::ctl {
namespace {

/// Returns 0 if the process is gone or hidden.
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

/// These lists also name hidden children. Some kernels are built without them.
std::vector<pid_t> listed_children(pid_t process) {
    std::vector<pid_t> children;
    std::error_code error;
    const std::string threads = "/proc/" + std::to_string(process) + "/task";
    for (std::filesystem::directory_iterator thread(threads, error), end; !error && thread != end;
         thread.increment(error)) {
        std::ifstream list(thread->path() / "children");
        for (pid_t child = 0; list >> child;) children.push_back(child);
    }
    return children;
}

bool can_wait_for(idtype_t kind, pid_t process) {
    siginfo_t info{};
    return waitid(kind, static_cast<id_t>(process), &info, WEXITED | WNOHANG | WNOWAIT | __WALL) ==
           0;
}

class Sweep {
public:
    Sweep(int signal, const std::set<pid_t>& spared) : signal_(signal), spared_(spared) {}

    /// Signals a descendant, and those below it that /proc lists as children.
    void visit(pid_t first) {
        for (std::vector<pid_t> open{first}; !open.empty();) {
            const pid_t process = open.back();
            open.pop_back();
            if (spared_.contains(process) || !result.found.insert(process).second) continue;
            // It may be gone, or belong to another user. The caller looks again in both cases.
            if (kill(process, signal_) != 0 && errno == EPERM) result.out_of_reach = true;
            for (const pid_t child : listed_children(process)) open.push_back(child);
        }
    }

    void visit_own_children() {
        for (const pid_t child : listed_children(self_)) visit(child);
    }

    /// Also finds the visible children of hidden processes.
    void scan_proc() {
        const auto visit_if_ours = [this](const std::pair<pid_t, pid_t>& link) {
            const auto [process, parent] = link;
            if (parent != self_ && !result.found.contains(parent)) return false;
            visit(process);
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
            if (!visit_if_ours(link)) others.push_back(link);
        }
        if (error) throw Failure(Exit::System, "cannot list /proc: " + error.message());
        // Process ids wrap around, so a child may be listed before its parent.
        while (std::erase_if(others, visit_if_ours) > 0) {
        }
    }

    /// Asks for each possible id whether it is our child. That takes about a second, so it begins
    /// with the likely ones.
    void try_all_ids() {
        constexpr pid_t ids = 1 << 22;  // the kernel's PID_MAX_LIMIT
        for (pid_t step = 1; step < ids; ++step) {
            const pid_t process = (self_ + step) % ids;
            if (process != 0 && can_wait_for(P_PID, process)) visit(process);
        }
    }

    Descendants result;

private:
    const pid_t self_ = getpid();
    const int signal_;
    const std::set<pid_t>& spared_;
};

}  // namespace

void adopt_orphans() {
    std::error_code error;
    if (std::filesystem::read_symlink("/proc/self", error) != std::to_string(getpid()))
        throw Failure(Exit::System,
                      "/proc does not show this process, so the job's children could not be "
                      "stopped; mount it with: mount -t proc proc /proc");
    checked(prctl(PR_SET_CHILD_SUBREAPER, 1), "prctl");
}

Descendants signal_descendants(int signal, const std::set<pid_t>& spared, pid_t child) {
    Sweep sweep(signal, spared);
    if (child != 0) sweep.visit(child);
    sweep.visit_own_children();
    sweep.scan_proc();
    sweep.visit_own_children();  // the orphans that the signal has made
    if (sweep.result.found.empty() && has_children() &&
        access("/proc/thread-self/children", R_OK) != 0)
        sweep.try_all_ids();
    return std::move(sweep.result);
}

bool has_children() {
    return can_wait_for(P_ALL, 0);
}

}  // namespace lockstep::ctl
