#include "serve/ctl/guardian_start.hpp"

#include "serve/ctl/failure.hpp"

#include <array>
#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <filesystem>
#include <link.h>
#include <string>
#include <string_view>
#include <sys/auxv.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::ctl {
namespace {

constexpr std::string_view loader_title = "lock-guardian";
/// An upgrade may just have replaced the program's file. Another version refuses this word.
constexpr std::string_view guardian_word = "--guardian-of-" LOCKSTEP_VERSION;

/// The parts of a Job that are no text.
struct JobNumbers {
    Duration grace;
    sigset_t blocked_signals{};
};

/// Empty if the kernel has started this program without a loader.
std::string loader_path() {
    std::string path;
    dl_iterate_phdr(
        [](dl_phdr_info* object, std::size_t, void* found) {
            if (object->dlpi_addr == getauxval(AT_BASE))
                *static_cast<std::string*>(found) = object->dlpi_name;
            return 0;
        },
        &path);
    return path;
}

[[noreturn]] void load_guardian(const Job& job, posix::Descriptor wrapper) {
    std::error_code error;
    const std::string program = std::filesystem::canonical("/proc/self/exe", error);
    std::vector<std::string> words{std::string(loader_title), program, std::string(guardian_word),
                                   std::to_string(wrapper.get()), job.lock};
    words.append_range(job.command);
    std::vector<char*> pointers(words.size() + 1);
    for (std::size_t i = 0; i < words.size(); ++i) pointers[i] = words[i].data();
    // The loader would not give the program the capabilities of its file.
    const bool privileged = getauxval(AT_SECURE) != 0;
    if (!error && !privileged && access(program.c_str(), R_OK) == 0 &&
        fcntl(wrapper.get(), F_SETFD, 0) == 0)
        execv(loader_path().c_str(), pointers.data());
    _exit(static_cast<int>(Exit::System));
}

/// `life` must not return.
StartedGuardian fork_guardian(const Job& job, void (*life)(const Job&, posix::Descriptor)) {
    std::array<int, 2> ends{};
    checked(socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends.data()), "socketpair");
    posix::Descriptor own_end(ends[0]);
    posix::Descriptor other_end(ends[1]);
    const pid_t process = checked(fork(), "fork");
    if (process != 0) return {process, std::move(own_end)};
    own_end.close();
    life(job, std::move(other_end));
    std::abort();
}

}  // namespace

StartedGuardian start_guardian(const Job& job) {
    StartedGuardian loaded = fork_guardian(job, load_guardian);
    const JobNumbers numbers{job.grace, job.blocked_signals};
    char ready = 0;
    if (send(loaded.socket.get(), &numbers, sizeof numbers, MSG_NOSIGNAL) == sizeof numbers &&
        recv(loaded.socket.get(), &ready, 1, 0) == 1)
        return loaded;
    loaded.socket.close();
    static_cast<void>(waitpid(loaded.process, nullptr, 0));
    return fork_guardian(job, run_guardian);
}

void run_if_guardian(std::span<char*> arguments) {
    if (arguments.size() < 5 || arguments[1] != guardian_word) return;
    posix::Descriptor wrapper(std::atoi(arguments[2]));
    JobNumbers numbers;
    if (fcntl(wrapper.get(), F_SETFD, FD_CLOEXEC) != 0 ||
        recv(wrapper.get(), &numbers, sizeof numbers, 0) != sizeof numbers ||
        send(wrapper.get(), "!", 1, MSG_NOSIGNAL) != 1)
        _exit(static_cast<int>(Exit::System));
    // The loader hides its own first word from main(). But `ps` shows it, so a rename must reach
    // it.
    std::vector<char*> shown(arguments.begin(), arguments.end());
    char* const title = arguments.front() - loader_title.size() - 1;
    if (title == loader_title) shown.insert(shown.begin(), title);
    const std::vector<std::string> command(arguments.begin() + 4, arguments.end());
    run_guardian({command, arguments[3], numbers.grace, numbers.blocked_signals, shown},
                 std::move(wrapper));
}

}  // namespace lockstep::ctl
