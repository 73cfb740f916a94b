#pragma once

#include "extras/real/episodes/command/arguments.hpp"
#include "extras/real/live/adapter/arguments.hpp"
#include "tools/cli/commands.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// The command `live`.
namespace lockstep::real::live::command {

using harness::ExitCode;

void add_live(cli::CommandLine& line);

/// `live` starts this program again, as a job or a guest. In that case, does this work and returns
/// the exit code.
std::optional<int> run_child_of_live(int argc, char** argv);

struct LiveArguments {
    std::string service;                 ///< empty: all that are installed, under all faults
    std::string server;                  ///< path of the server program; empty: look for it
    std::vector<std::string> endpoints;  ///< of a service that runs already; empty: start one
    std::string prefix;
    std::string user;
    std::string password_file;
    std::string authority, certificate, key;  ///< files, for TLS
    bool yes = false;                         ///< also if the service has data
    std::string faults = "pause";
    std::string aim;        ///< empty: the leader, or with endpoints the holder
    std::string fault_for;  ///< empty: chosen to fit the lease
    std::string extra;      ///< empty: chosen to fit the lease
    std::string run_for;    ///< empty: 50 s, 20 s without faults, or 10 s for the table
    std::string ttl = "2s";
    std::string workload = "counter";
    std::uint64_t clients = 4;
    std::optional<std::uint64_t> runs;
    bool careful = false;
    std::string fencing;  ///< empty: none, or "fenced" with careful clients
    bool against_model = false;
    std::string history;   ///< file; empty: in .lockstep/live
    std::string markdown;  ///< file for the table
    Arguments library;
    episodes::SeedsArguments exploring = {};
    bool names_fault = false;  ///< --faults or --aim is on the command line
    bool names_seeds = false;  ///< --seeds is on the command line
};
ExitCode live(const LiveArguments& arguments);

}  // namespace lockstep::real::live::command
