#pragma once

#include "support/posix/child.hpp"

#include <map>
#include <string>

/// Runs the commands that users give.
namespace lockstep::real {

/// Replaces each {NAME} by its value, quoted for the shell if it has to be. Leaves ${NAME} alone.
std::string filled_in(std::string command, const std::map<std::string, std::string>& values);

posix::Launch in_shell(const std::string& command);
/// After SIGTERM, this shell waits for its running command, which so has time to shut down.
posix::Launch in_patient_shell(const std::string& command);

/// Describes a status of waitpid: "exit code 1", "signal 9".
std::string ending_text(int status);

}  // namespace lockstep::real
