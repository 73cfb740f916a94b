#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/live/adapter/arguments.hpp"
#include "harness/judge.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real::live {

struct Request {
    Arguments arguments;
    std::string service;
    std::string server;  ///< path of the server program; empty: look for it
    Duration ttl;
    Duration patience;  ///< zero: fits the server
    std::uint64_t runs = 1;
    std::optional<Duration> max_idle = {};
    bool is_verbose = false;
};

/// True if one of the options was given that make sense only in the test of a library.
bool is_about_library(const Arguments& arguments);

/// Runs the situations, prints their results, and writes the reports. Ends early if
/// harness::StopSignals has caught a signal.
Result<harness::ExitCode> test_library(const Request& request);

/// Checks the options that describe the library and its server, and finds the server's program.
Result<Setup> setup_of(const Request& request);
/// The command that tests the same library in the same way. It has --simulate if the request has,
/// but no option that chooses situations, seeds or reports.
std::string command_line_of(const Request& request);
/// Creates .lockstep/live/SERVICE-1, or -2 if that exists, and so on.
Result<std::filesystem::path> new_results_folder(const Setup& setup);
/// An empty path means no file, and "-" means standard output.
Result<void> write_report(const std::string& path, const std::string& text);

bool knows_server(const std::string& name);
std::vector<std::string> situation_names();

}  // namespace lockstep::real::live
