#include "support/posix/child.hpp"

#include "core/base/format.hpp"
#include "support/posix/pipe.hpp"
#include "support/posix/process_tree.hpp"
#include "support/posix/shared_memory.hpp"

#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <ctime>
#include <exception>
#include <fcntl.h>
#include <grp.h>
#include <sstream>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <system_error>
#include <unistd.h>
#include <utility>

namespace lockstep::posix {
namespace {

constexpr int cannot_start = 127;  // what a shell returns if there is no such program

/// Returns the process id of the child, or zero in the child.
pid_t fork_bound() {
    std::fflush(nullptr);  // the child would write this, too
    const pid_t parent = ::getpid();
    const pid_t pid = ::fork();
    if (pid > 0) ::setpgid(pid, pid);  // whoever comes first
    if (pid != 0) return pid;
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (::getppid() != parent) ::_exit(cannot_start);  // it has died already
    for (const int signal : {SIGINT, SIGTERM, SIGPIPE}) std::signal(signal, SIG_DFL);
    // Ctrl-C reaches the whole group of the terminal. The children end when they are told to.
    ::setpgid(0, 0);
    return 0;
}

Error error_of(const std::string& what) {
    return {fmt::format("{}: {}", what, std::strerror(errno)), {}};
}

/// In a new process: replaces it by the program.
[[noreturn]] void become(const Launch& launch) {
    const Descriptor nothing(::open("/dev/null", O_RDWR | O_CLOEXEC));
    ::dup2(launch.input < 0 ? nothing.get() : launch.input, STDIN_FILENO);
    ::dup2(launch.output < 0 ? nothing.get() : launch.output, STDOUT_FILENO);
    ::dup2(launch.errors < 0 ? nothing.get() : launch.errors, STDERR_FILENO);
    for (const std::string& entry : launch.environment) ::putenv(const_cast<char*>(entry.c_str()));
    const bool is_ready =
        !launch.user || (::chdir("/") == 0 && ::setgroups(0, nullptr) == 0 &&
                         ::setgid(*launch.user) == 0 && ::setuid(*launch.user) == 0);
    const int reason = is_ready ? execute(launch.command) : errno;
    ::dprintf(STDERR_FILENO, "%s: %s\n", launch.command.front().c_str(), std::strerror(reason));
    ::_exit(cannot_start);
}

/// The life of a keeper. Returns the exit code of the function, or 128 plus the signal that ended
/// it.
int keep(const std::function<int()>& body) {
    sigset_t all;
    sigset_t before;
    ::sigfillset(&all);
    ::sigprocmask(SIG_BLOCK, &all, &before);
    std::signal(SIGCHLD, SIG_DFL);  // an ignored one would never come
    ::prctl(PR_SET_PDEATHSIG, SIGTERM);
    adopt_orphans();
    ::prctl(PR_SET_NAME, "live-keeper");  // so that it outlives `killall -9 lockstep`
    const std::time_t began = std::time(nullptr);
    Child worker = Child::function([&] {
        ::prctl(PR_SET_NAME, "lockstep");
        ::sigprocmask(SIG_SETMASK, &before, nullptr);
        return body();
    });
    if (worker.id() == 0) return cannot_start;
    std::vector<pid_t> gone;
    for (int signal = 0;
         worker.is_running() && ::sigwait(&all, &signal) == 0 && signal != SIGTERM;) {
        // Collects ended orphans. Otherwise they would look alive to those who ask by `kill -0`.
        siginfo_t ended{};
        while (::waitid(P_ALL, 0, &ended, WEXITED | WNOHANG | WNOWAIT) == 0 && ended.si_pid != 0 &&
               ended.si_pid != worker.id()) {
            gone.push_back(ended.si_pid);
            wait_for(std::exchange(ended.si_pid, 0));
        }
    }
    worker.pause();  // so that it starts nothing more
    const std::vector<pid_t> left = descendants_of(::getpid());
    for (const pid_t id : left) ::kill(id, SIGSTOP);
    const std::vector<std::string> files = shared_files_of(left);
    worker.kill();
    for (const pid_t id : kill_descendants()) gone.push_back(id);
    for (const std::string& file : files) ::unlink(file.c_str());
    remove_segments_of(gone, began);
    for (const pid_t id : gone) remove_faketime_files_of(id);
    constexpr int after_signal = 128;
    const int status = worker.status();
    return WIFEXITED(status) ? WEXITSTATUS(status) : after_signal + WTERMSIG(status);
}

}  // namespace

std::filesystem::path own_program() {
    // In the release archive, /proc/self/exe of the second program is the dynamic loader.
    if (const char* const first = std::getenv(first_program_variable)) return first;
    std::error_code unknown;
    return std::filesystem::read_symlink("/proc/self/exe", unknown);
}

std::optional<std::string> installed(const std::string& program) {
    if (program.front() == '/')
        return ::access(program.c_str(), R_OK) == 0 ? std::optional(program) : std::nullopt;
    if (program.starts_with("lockstep")) {
        const std::filesystem::path beside = own_program().replace_filename(program);
        if (beside.is_absolute() && ::access(beside.c_str(), X_OK) == 0) return beside.string();
    }
    const char* const path = std::getenv("PATH");
    std::istringstream folders(path == nullptr ? "" : path);
    for (std::string folder; std::getline(folders, folder, ':');) {
        const std::string file = folder + "/" + program;
        if (::access(file.c_str(), X_OK) == 0) return file;
    }
    return std::nullopt;
}

int execute(const std::vector<std::string>& command) {
    std::vector<char*> arguments;
    arguments.reserve(command.size() + 1);
    for (const std::string& word : command) arguments.push_back(const_cast<char*>(word.c_str()));
    arguments.push_back(nullptr);
    ::execvp(arguments.front(), arguments.data());
    return errno;
}

int wait_for(pid_t process) {
    int status = 0;
    while (::waitpid(process, &status, 0) < 0 && errno == EINTR) {
    }
    return status;
}

Result<Child> Child::program(const Launch& launch) {
    const pid_t pid = fork_bound();
    if (pid == 0) become(launch);
    if (pid < 0) return error_of("cannot start " + launch.command.front());
    return Child(pid);
}

Child Child::function(const std::function<int()>& body) {
    const pid_t pid = fork_bound();
    if (pid != 0) return Child(pid < 0 ? 0 : pid);
    int code = 1;
    try {
        code = body();
    } catch (const std::exception& error) {
        fmt::print(stderr, "live: {}\n", error.what());
    }
    std::fflush(nullptr);
    ::_exit(code);  // this process must not run what its parent does at its end
}

Child Child::keeper(const std::function<int()>& body) {
    Child child = function([&] { return keep(body); });
    child.is_keeper_ = true;
    return child;
}

Child Child::survivor(const std::function<int()>& body) {
    Pipe detached;
    Child child = function([&] {
        ::prctl(PR_SET_PDEATHSIG, 0);
        detached.writer.close();
        return body();
    });
    detached.writer.close();
    char nothing = 0;
    while (::read(detached.reader.get(), &nothing, 1) < 0 && errno == EINTR) {
    }
    return child;
}

Child::Child(Child&& other) noexcept
    : pid_(std::exchange(other.pid_, 0)), status_(other.status_), is_keeper_(other.is_keeper_) {}

Child& Child::operator=(Child&& other) noexcept {
    kill();
    pid_ = std::exchange(other.pid_, 0);
    status_ = other.status_;
    is_keeper_ = other.is_keeper_;
    return *this;
}

bool Child::is_running() {
    if (pid_ != 0 && ::waitpid(pid_, &status_, WNOHANG) != 0)
        remove_faketime_files_of(std::exchange(pid_, 0));
    return pid_ != 0;
}

int Child::wait() {
    if (pid_ == 0) return status_;
    status_ = wait_for(pid_);
    remove_faketime_files_of(std::exchange(pid_, 0));
    return status_;
}

void Child::signal(int number) const {
    if (pid_ != 0) ::kill(-pid_, number);
}

void Child::pause() const {
    signal(SIGSTOP);
}

void Child::resume() const {
    signal(SIGCONT);
}

void Child::kill() {
    signal(is_keeper_ ? SIGTERM : SIGKILL);
    wait();
}

}  // namespace lockstep::posix
