#pragma once

#include "tools/cli/commands.hpp"

#include <cstdint>
#include <string>
#include <vector>

/// The command `compare`.
namespace lockstep::compare::command {

using harness::ExitCode;

void add_compare(cli::CommandLine& line);

struct CompareArguments {
    std::vector<std::string> services;  ///< empty: all
    std::vector<std::string> faults;  ///< names or paths of scenarios; empty: all kinds of trouble
    std::uint64_t seeds = 60;         ///< for each cell of the table
    std::uint64_t first_seed = 1;
    std::uint64_t jobs = 0;         ///< 0: one for each core
    bool verbose = false;           ///< explain each bad result
    std::string markdown;           ///< file; "-": standard output, without the table
    std::string json;               ///< like `markdown`
    std::string html;               ///< like `markdown`; stories go into a folder beside it
    std::string shrink_for = "5s";  ///< wall time for each story
    /// Measure only hand-overs while so many clients wait. Empty: cause trouble.
    std::vector<std::uint32_t> waiters;
    std::string plot;  ///< file for the plot of the hand-overs; "-": standard output
    std::vector<std::string> sets;
    bool reproduce_without_config = false;  ///< the command that reproduces a run needs --no-config
    std::string lease;                      ///< for all rows; empty: the default of each library
};
ExitCode compare(const CompareArguments& arguments);

}  // namespace lockstep::compare::command
