#include "serve/ctl/leftovers.hpp"

#include "core/base/format.hpp"
#include "support/posix/process_tree.hpp"

#include <algorithm>
#include <cstddef>
#include <fstream>
#include <set>
#include <string_view>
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

}  // namespace

bool Leftovers::is_in_session(pid_t process) const {
    return std::ranges::count(sessions_, getsid(process)) > 0;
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
