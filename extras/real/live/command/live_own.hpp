#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"
#include "extras/real/live/command/commands.hpp"
#include "extras/real/live/explore/own_run.hpp"

#include <cstdint>
#include <string>

/// Turns the options of `lockstep live` into tests with Lockstep's own clients.
namespace lockstep::real::live::command {

inline constexpr const char* table_run_for = "10s";

/// The parser must have checked the text.
Duration live_span(const std::string& text);
/// Returns an error if this program has no client for the service.
Result<const Service*> own_service(const std::string& name);
TestOptions test_options_of(const LiveArguments& arguments);

/// Runs the scripted test in real time, or with --simulate in a sandbox. `run` counts from 1,
/// and each has another seed.
Result<TestResult> run_own_test(const LiveArguments& arguments, const OwnTarget& target,
                                TestOptions options, std::uint64_t run, const std::string& history);

/// Names default values, too: a settings file may change them, and without --faults the seed would
/// draw its own.
std::string scripted_command(const LiveArguments& arguments, std::uint64_t seed);
/// Whole lines about calls that the sandbox lacks, and about a failure that does not repeat.
std::string sandbox_warnings(const TestResult& result);
/// The seed, the digest, the command that repeats the run, and the warnings. Empty for a real run.
std::string sandbox_lines(const LiveArguments& arguments, const TestResult& result);

}  // namespace lockstep::real::live::command
