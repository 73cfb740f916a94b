#include "posix/process_tree.hpp"

#include "posix/child.hpp"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <string>
#include <system_error>
#include <unistd.h>

namespace lockstep::posix {
namespace {

/// Returns the names in the folder that are numbers. The folder may vanish at any time.
std::vector<pid_t> ids_in(const std::string& folder) {
    std::vector<pid_t> ids;
    std::error_code error;
    for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
         entry.increment(error))
        if (const pid_t id = std::atoi(entry->path().filename().c_str()); id > 0) ids.push_back(id);
    return ids;
}

std::vector<pid_t> children_of(pid_t process) {
    // Not every kernel lists children. Asking each process for its parent is much slower.
    if (::access("/proc/thread-self/children", R_OK) != 0) {
        std::vector<pid_t> all = ids_in("/proc");
        std::erase_if(all, [&](pid_t id) { return parent_of(id) != process; });
        return all;
    }
    std::vector<pid_t> children;
    const std::string threads = "/proc/" + std::to_string(process) + "/task/";
    for (const pid_t thread : ids_in(threads)) {
        std::ifstream list(threads + std::to_string(thread) + "/children");
        for (pid_t child = 0; list >> child;) children.push_back(child);
    }
    return children;
}

}  // namespace

pid_t parent_of(pid_t process) {
    std::string line;
    std::getline(std::ifstream("/proc/" + std::to_string(process) + "/stat"), line, '\0');
    // "PID (NAME) S PARENT ...". The name may contain brackets.
    const std::size_t name_end = line.rfind(')');
    constexpr std::size_t to_parent = 4;
    if (name_end == std::string::npos || name_end + to_parent >= line.size()) return 0;
    return std::atoi(line.c_str() + name_end + to_parent);
}

std::vector<pid_t> descendants_of(pid_t process) {
    std::vector<pid_t> found{process};
    for (std::size_t i = 0; i < found.size(); ++i)
        for (const pid_t child : children_of(found[i]))
            if (std::ranges::find(found, child) == found.end()) found.push_back(child);
    found.erase(found.begin());
    return found;
}

std::vector<pid_t> kill_descendants(pid_t spared) {
    std::vector<pid_t> killed;
    for (bool any = true; any;) {
        std::vector<pid_t> round = descendants_of(::getpid());
        std::erase_if(round, [&](pid_t id) { return id == spared || ::kill(id, SIGKILL) != 0; });
        // Once a parent is gone, its children are those of this process.
        for (const pid_t id : round) wait_for(id);
        killed.insert(killed.end(), round.begin(), round.end());
        any = !round.empty();
    }
    return killed;
}

}  // namespace lockstep::posix
