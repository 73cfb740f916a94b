#pragma once

#include "tools/cli/commands.hpp"

#include <optional>
#include <vector>

namespace lockstep::cli {

/// Commands that the help shows together, in this order.
struct Heading {
    const char* title = "";
    std::vector<void (*)(CommandLine&)> commands;
};

struct Program {
    std::vector<Heading> headings;
    /// Runs before the command line is read. If it returns an exit code, the program ends.
    std::optional<int> (*begin)(int argc, char** argv) = nullptr;
};

/// Runs the command that the arguments name, and returns the exit code.
int run_program(const Program& program, int argc, char** argv);

}  // namespace lockstep::cli
