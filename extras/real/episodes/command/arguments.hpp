#pragma once

#include "tools/cli/commands.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace lockstep::real::episodes {

/// The options of a command that plays many episodes. They mean the same as for `explore`.
struct SeedsArguments {
    std::optional<std::uint64_t> seeds = {};
    std::uint64_t first_seed = 1;
    std::uint64_t jobs = 0;
    bool fail_fast = false;
    std::string budget{};
    std::string watchdog = "10m";
    std::string shard{};
    bool verbose = false;
    bool no_shrink = false;
    std::string shrink_for = "2m";
};

/// Zero for an empty text. The parser has checked the others.
std::chrono::milliseconds checked_time(const std::string& text);
/// Prints the error, which may have several lines, and returns BadInput, or Inconclusive for a bug
/// of Lockstep. After Ctrl-C, prints nothing and returns Undecided.
harness::ExitCode live_error(const Error& error, const char* command = "live");

}  // namespace lockstep::real::episodes
