#include "live/real/shell.hpp"

#include "posix/process_tree.hpp"
#include "text/text.hpp"

#include <csignal>
#include <sys/wait.h>
#include <unistd.h>
#include <utility>
#include <vector>

namespace lockstep::adapter {

std::string filled_in(std::string command, const std::map<std::string, std::string>& values) {
    for (const auto& [name, value] : values) {
        const std::string placeholder = "{" + name + "}";
        const std::string word = harness::shell_word(value);
        for (std::size_t at = 0; (at = command.find(placeholder, at)) != std::string::npos; ++at) {
            if (at > 0 && command[at - 1] == '$') continue;
            command.replace(at, placeholder.size(), word);
            at += word.size() - 1;
        }
    }
    return command;
}

posix::Launch in_shell(const std::string& command) {
    return {{"/bin/sh", "-c", command}};
}

posix::Child started(const posix::Launch& launch) {
    auto child = posix::Child::program(launch);
    if (!child) throw Refusal(child.error().message);
    return std::move(child).value();
}

int number_of(Signal signal) {
    switch (signal) {
        case Signal::Pause:
            return SIGSTOP;
        case Signal::Resume:
            return SIGCONT;
        case Signal::Terminate:
            return SIGTERM;
        case Signal::Kill:
            break;
    }
    return SIGKILL;
}

void signal_tree(const posix::Child& child, int signal) {
    if (child.id() == 0) return;
    const std::vector<pid_t> below = posix::descendants_of(child.id());
    child.signal(signal);
    // Some programs take a second SIGTERM as the order to exit without cleaning up.
    for (const pid_t process : below)
        if (signal != SIGTERM || ::getpgid(process) != child.id()) ::kill(process, signal);
}

std::string ending_text(int status) {
    return WIFSIGNALED(status) ? "signal " + std::to_string(WTERMSIG(status))
                               : "exit code " + std::to_string(WEXITSTATUS(status));
}

}  // namespace lockstep::adapter
