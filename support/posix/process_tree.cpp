#include "support/posix/process_tree.hpp"

#include "support/posix/child.hpp"
#include "support/posix/descriptor.hpp"

#include <algorithm>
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

namespace lockstep::posix {
namespace {

bool kernel_lists_children() {
    return access("/proc/thread-self/children", R_OK) == 0;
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

/// Finds the descendants of `root`, and sends each the signal as soon as it is found.
class Walk {
public:
    Walk(pid_t root, int signal, std::set<pid_t> spared)
        : root_(root), signal_(signal), spared_(std::move(spared)) {}

    /// Signals a descendant, and those below it that /proc lists as children.
    void visit(pid_t first) {
        std::vector<pid_t> open{first};
        for (std::size_t next = 0; next < open.size(); ++next) {
            const pid_t process = open[next];
            if (spared_.contains(process) || !result.found.insert(process).second) continue;
            // It may be gone, or belong to another user. The caller looks again in both cases.
            const bool is_refused = kill(process, signal_) != 0 && errno == EPERM;
            if (is_refused) result.out_of_reach = true;
            if (!is_refused) reached.push_back(process);
            in_order.push_back(process);
            for (const pid_t child : listed_children(process)) open.push_back(child);
        }
    }

    void visit_children() {
        for (const pid_t child : listed_children(root_)) visit(child);
    }

    /// Also finds the visible children of hidden processes.
    void scan_proc() {
        const auto visit_if_ours = [this](const std::pair<pid_t, pid_t>& link) {
            const auto [process, parent] = link;
            if (parent != root_ && !result.found.contains(parent)) return false;
            visit(process);
            return true;
        };
        // Signalling during the scan leaves a process no time to fork and exit.
        std::vector<std::pair<pid_t, pid_t>> others;
        for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end;
             entry.increment(error)) {
            const pid_t process = std::atoi(entry->path().filename().c_str());
            if (process <= 0) continue;
            const std::pair link{process, parent_of(process)};
            if (!visit_if_ours(link)) others.push_back(link);
        }
        // Process ids wrap around, so a child may be listed before its parent.
        while (std::erase_if(others, visit_if_ours) > 0) {
        }
    }

    /// Looks in all ways that are quick.
    void sweep() {
        visit_children();
        scan_proc();
        visit_children();  // the orphans that the signal has made
    }

    /// Whether a child of this process may be both hidden and unlisted.
    bool may_have_missed_child() const {
        return result.found.empty() && has_children() && !kernel_lists_children();
    }

    /// Asks for each possible id whether it is our child. That takes about a second, so it begins
    /// with the likely ones. The root must be this process.
    void try_all_ids() {
        constexpr pid_t ids = 1 << 22;  // the kernel's PID_MAX_LIMIT
        for (pid_t step = 1; step < ids; ++step) {
            const pid_t process = (root_ + step) % ids;
            if (process != 0 && can_wait_for(P_PID, process)) visit(process);
        }
    }

    Descendants result;
    std::vector<pid_t> in_order;  ///< all that were found, parents first
    std::vector<pid_t> reached;   ///< the same, without those out of reach
    std::error_code error;        ///< from listing /proc

private:
    const pid_t root_;
    const int signal_;
    const std::set<pid_t> spared_;
};

}  // namespace

int adopt_orphans() {
    return prctl(PR_SET_CHILD_SUBREAPER, 1);
}

bool proc_shows_this_process() {
    std::error_code error;
    return std::filesystem::read_symlink("/proc/self", error) == std::to_string(getpid());
}

pid_t parent_of(pid_t process) {
    const std::string path = "/proc/" + std::to_string(process) + "/stat";
    const Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
    std::array<char, 256> line{};
    if (!file || read(file.get(), line.data(), line.size() - 1) <= 0) return 0;
    // "PID (NAME) S PARENT ...". The name may contain brackets.
    const std::string_view text = line.data();
    const std::size_t name_end = text.rfind(')');
    constexpr std::size_t to_parent = 4;
    if (name_end == std::string_view::npos || name_end + to_parent >= text.size()) return 0;
    return std::atoi(&line[name_end + to_parent]);
}

std::vector<pid_t> descendants_of(pid_t process) {
    if (process <= 0) return {};  // hidden processes seem to have the parent zero
    Walk walk(process, 0, {process});
    walk.visit_children();
    // Asking each process for its parent is much slower, so it is left for gaps in the lists.
    const auto is_hidden = [](pid_t id) { return parent_of(id) == 0; };
    if (!kernel_lists_children() || is_hidden(process) ||
        std::ranges::any_of(walk.in_order, is_hidden))
        walk.scan_proc();
    return std::move(walk.in_order);
}

bool has_children() {
    return can_wait_for(P_ALL, 0);
}

Descendants signal_descendants(int signal, const std::set<pid_t>& spared, pid_t child) {
    Walk walk(getpid(), signal, spared);
    if (child != 0) walk.visit(child);
    walk.sweep();
    if (walk.error) throw std::system_error(walk.error, "cannot list /proc");
    if (walk.may_have_missed_child()) walk.try_all_ids();
    return std::move(walk.result);
}

std::vector<pid_t> kill_descendants(pid_t spared) {
    std::vector<pid_t> killed;
    while (true) {
        Walk walk(getpid(), SIGKILL, {spared});
        walk.sweep();
        // Beside a spared child, the slow search would run every time.
        if (spared == 0 && walk.may_have_missed_child()) walk.try_all_ids();
        if (walk.reached.empty()) return killed;
        // Once a parent is gone, its children are those of this process.
        for (const pid_t id : walk.reached) wait_for(id);
        killed.append_range(walk.reached);
    }
}

}  // namespace lockstep::posix
