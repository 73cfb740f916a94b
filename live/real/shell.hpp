#pragma once

#include "live/situations/engine.hpp"
#include "posix/child.hpp"

#include <map>
#include <string>

/// Runs the commands that users give.
namespace lockstep::adapter {

/// Replaces each {NAME} by its value, quoted for the shell if it has to be. Leaves ${NAME} alone.
std::string filled_in(std::string command, const std::map<std::string, std::string>& values);

posix::Launch in_shell(const std::string& command);
/// Throws Refusal.
posix::Child started(const posix::Launch& launch);

int number_of(Signal signal);
/// Sends the signal to the process group, and to the descendants that have left that group.
void signal_tree(const posix::Child& child, int signal);

/// Describes a status of waitpid: "exit code 1", "signal 9".
std::string ending_text(int status);

}  // namespace lockstep::adapter
