#pragma once

#include "harness/judge.hpp"

#include <string>

/// What all commands share. Each tool has its commands in its folder `command`. Commands print
/// results to standard output and errors about their input to standard error.
namespace lockstep::cli {

using harness::ExitCode;

class CommandLine;

/// The place in a settings file where a value was set.
struct Origin {
    std::string file;  ///< empty: the value does not come from a settings file
    int line = 0;
};

void add_completion(CommandLine& line);
void add_version(CommandLine& line);
/// Adds a command that the help lists, but that this program cannot run.
void add_absent(CommandLine& line, const char* name, const char* about);

ExitCode version();
/// Returns the version, the plan epoch and the compiler, in one line.
std::string version_text();
/// Returns only the version number.
std::string version_number();

}  // namespace lockstep::cli
