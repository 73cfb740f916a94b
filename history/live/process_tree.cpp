#include "history/live/process_tree.hpp"

#include "history/live/child.hpp"

#include <algorithm>
#include <csignal>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <system_error>
#include <unistd.h>

namespace lockstep::live {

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
    std::multimap<pid_t, pid_t> children;
    std::error_code error;
    for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end;
         entry.increment(error))
        if (const pid_t id = std::atoi(entry->path().filename().c_str()); id > 0)
            children.emplace(parent_of(id), id);
    std::vector<pid_t> found{process};
    for (std::size_t i = 0; i < found.size(); ++i) {
        const auto [first, last] = children.equal_range(found[i]);
        for (auto child = first; child != last; ++child) found.push_back(child->second);
        children.erase(first, last);
    }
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

}  // namespace lockstep::live
