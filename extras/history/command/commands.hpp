#pragma once

#include "tools/cli/commands.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// The command `check`.
namespace lockstep::history::command {

using harness::ExitCode;

void add_check(cli::CommandLine& line);

struct CheckArguments {
    std::vector<std::string> files;  ///< merged by time; "-": standard input
    std::string clock_error;  ///< maximum clock error, "5ms"; empty: as the file says, or none
    std::string ttl;          ///< a duration; empty: as the file says, or none
    std::string drift_bound;  ///< "1%"; empty: as the file says, or none
    bool json = false;
    std::string html;  ///< file for the history as an HTML page; "-": standard output; may be empty
    bool reentrant = false;
    std::optional<std::int64_t> permits = {};
    bool self_renewing = false;
    std::string served_within = {};  ///< a duration; empty: as the file says, or none
    std::string time_unit = {};      ///< "ms"; empty: nanoseconds
    std::string ttl_unit = {};       ///< empty: as `time_unit`
};
ExitCode check(const CheckArguments& arguments);

}  // namespace lockstep::history::command
