#include "extras/real/engine/drivers/shell.hpp"

#include "support/text/text.hpp"

#include <sys/wait.h>

namespace lockstep::real {

std::string filled_in(std::string command, const std::map<std::string, std::string>& values) {
    for (const auto& [name, value] : values) {
        const std::string placeholder = "{" + name + "}";
        const std::string word = text::shell_word(value);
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

posix::Launch in_patient_shell(const std::string& command) {
    return in_shell("trap exit TERM; " + command);
}

std::string ending_text(int status) {
    return WIFSIGNALED(status) ? "signal " + std::to_string(WTERMSIG(status))
                               : "exit code " + std::to_string(WEXITSTATUS(status));
}

}  // namespace lockstep::real
