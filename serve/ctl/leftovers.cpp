#include "serve/ctl/leftovers.hpp"

#include "core/base/format.hpp"
#include "support/posix/process_tree.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <fcntl.h>
#include <filesystem>
#include <fstream>
#include <set>
#include <string_view>
#include <sys/stat.h>
#include <system_error>
#include <tuple>
#include <unistd.h>

namespace lockstep::ctl {
namespace {

/// Returns a field of /proc/PID/status. It is empty if the process is hidden or gone.
std::string status_field(pid_t process, std::string_view label) {
    std::ifstream status(fmt::format("/proc/{}/status", process));
    for (std::string line; std::getline(status, line);)
        if (line.starts_with(label)) return line.substr(label.size());
    return {};
}

/// A process whose main thread has exited also has the state Z, while its other threads work.
bool is_zombie(pid_t process) {
    return status_field(process, "State:\t").starts_with('Z') &&
           status_field(process, "Threads:\t") == "1";
}

/// Device and inode.
using PipeId = std::tuple<std::uint32_t, std::uint32_t, std::uint64_t>;

/// The pipes and FIFOs that these processes have open with this `access`: S_IRUSR or S_IWUSR.
std::set<PipeId> pipes_of(const std::vector<pid_t>& processes, mode_t access) {
    std::set<PipeId> pipes;
    for (const pid_t process : processes) {
        std::error_code error;
        const std::string folder = fmt::format("/proc/{}/fd", process);
        for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
             entry.increment(error)) {
            const char* const path = entry->path().c_str();
            struct stat link{};
            struct statx file{};
            // A plain stat() would wait for a file server that hangs.
            if (lstat(path, &link) == 0 && (link.st_mode & access) != 0 &&
                statx(AT_FDCWD, path, AT_STATX_DONT_SYNC, STATX_TYPE | STATX_INO, &file) == 0 &&
                S_ISFIFO(file.stx_mode))
                pipes.emplace(file.stx_dev_major, file.stx_dev_minor, file.stx_ino);
        }
    }
    return pipes;
}

}  // namespace

bool Leftovers::is_in_session(pid_t process) const {
    return std::ranges::contains(sessions_, getsid(process));
}

void Leftovers::look(pid_t witness) {
    std::vector<pid_t> all = posix::descendants_of(getpid());
    if (all.empty()) {  // the caller has a child, which /proc must be hiding
        const std::set<pid_t> hidden = posix::signal_descendants(0).found;
        all.assign(hidden.begin(), hidden.end());
    }
    std::erase(all, witness);
    workers_.clear();
    daemons_.clear();
    may_have_missed_ = false;
    for (const pid_t process : all) {
        const bool in_session = is_in_session(process);
        if (!is_zombie(process))
            (in_session ? workers_ : daemons_).push_back(process);
        else if (in_session && posix::parent_of(process) == getpid())
            may_have_missed_ = true;  // it may have forked and exited after the listing
    }
}

void Leftovers::glance(pid_t witness) {
    // The id of a worker that has ended may pass to another process of the session. But the topmost
    // workers are our own children, whose ids stay theirs until we reap them.
    const auto runs = [this](pid_t process) {
        return posix::parent_of(process) == getpid() && is_in_session(process) &&
               !is_zombie(process);
    };
    if (std::ranges::none_of(workers_, runs)) look(witness);
}

std::vector<pid_t> Leftovers::blocking_daemons() const {
    if (daemons_.empty()) return {};
    std::set<PipeId> stuck = pipes_of(workers_, S_IRUSR);
    for (const PipeId& pipe : pipes_of(workers_, S_IWUSR)) stuck.erase(pipe);
    // A worker may start a program in a new session, and wait for its output. That is work, too.
    std::set<pid_t> at_work(workers_.begin(), workers_.end());
    std::vector<pid_t> blocking;
    for (const pid_t daemon : daemons_) {  // parents come first
        if (at_work.contains(posix::parent_of(daemon)))
            at_work.insert(daemon);
        else if (std::ranges::any_of(pipes_of({daemon}, S_IWUSR),
                                     [&](const PipeId& pipe) { return stuck.contains(pipe); }))
            blocking.push_back(daemon);
    }
    return blocking;
}

std::string names_of(const std::vector<pid_t>& processes) {
    constexpr std::size_t most = 8;
    std::string text;
    for (std::size_t i = 0; i < std::min(processes.size(), most); ++i) {
        const std::string name = status_field(processes[i], "Name:\t");
        text += fmt::format("{}{} ({})", i == 0 ? "" : ", ", name.empty() ? "a process" : name,
                            processes[i]);
    }
    if (processes.size() > most) text += fmt::format(" and {} more", processes.size() - most);
    return text;
}

}  // namespace lockstep::ctl
