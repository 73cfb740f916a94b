#pragma once

#include "core/base/result.hpp"

#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <sys/types.h>
#include <vector>

namespace lockstep::posix {

/// Replaces this process by the program, which is looked up in PATH. Returns errno if that fails.
int execute(const std::vector<std::string>& command);

/// Waits until the process has ended. Returns its status, as waitpid does.
int wait_for(pid_t process);

/// How to start a program. The descriptors stay the caller's.
struct Launch {
    std::vector<std::string> command;
    std::vector<std::string> environment = {};  ///< NAME=VALUE, in addition to that of this process
    int input = -1;                             ///< negative: /dev/null
    int output = -1;
    int errors = -1;
    /// Runs the program in "/" as this user and group, which needs root. The kernel then no longer
    /// kills it with this process, so start it below a Child::keeper.
    std::optional<uid_t> user = {};
};

/// A program that hands over to another one leaves its own path in this environment variable.
inline constexpr const char* first_program_variable = "LOCKSTEP_FIRST_PROGRAM";
/// Returns the path of the program that the user has started. Empty if that is unknown.
std::filesystem::path own_program();

/// Returns the path of an installed program, or nothing. Lockstep's own programs may also be beside
/// the running one.
std::optional<std::string> installed(const std::string& program);

/// A process that this one has started. The kernel kills it when this process ends in any way, also
/// after SIGKILL. Start it from the main thread: the kernel watches the thread, not the process.
class Child {
public:
    Child() = default;
    static Result<Child> program(const Launch& launch);
    /// Runs the function in a copy of this process, and exits with what it returns.
    static Child function(const std::function<int()>& body);
    /// Like function(), below a second process that kills all that the function has started,
    /// however deep or detached. It does so when the function ends, when this process ends, and on
    /// kill().
    static Child keeper(const std::function<int()>& body);
    /// Like function(), but the new process outlives this one if this one is killed.
    static Child survivor(const std::function<int()>& body);

    ~Child() { kill(); }
    Child(Child&& other) noexcept;
    Child& operator=(Child&& other) noexcept;
    Child(const Child&) = delete;
    Child& operator=(const Child&) = delete;

    /// False if the process has ended, or if there never was one.
    bool is_running();
    /// Zero once the end of the process has been noticed.
    pid_t id() const { return pid_; }
    /// How the process ended, as waitpid says it. Valid after is_running() was false, or wait().
    int status() const { return status_; }
    /// Waits until the process ends by itself, and returns status().
    int wait();
    /// Stops the process until resume(). It cannot notice this.
    void pause() const;
    void resume() const;
    /// Kills the process, and returns when it is gone.
    void kill();
    /// Sends the signal to the process and to those that it has started in its group.
    void signal(int number) const;

private:
    explicit Child(pid_t pid) : pid_(pid) {}

    pid_t pid_ = 0;  ///< zero: none
    int status_ = 0;
    bool is_keeper_ = false;
};

}  // namespace lockstep::posix
