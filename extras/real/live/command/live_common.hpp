#pragma once

#include "extras/real/live/command/commands.hpp"
#include "extras/real/live/own/score.hpp"

#include <string>

/// What the parts of `lockstep live` share.
namespace lockstep::real::live::command {

using posix::installed;

/// Returns the folder for results, .lockstep/live, and creates it.
Result<std::string> live_folder();
/// Creates a new file in that folder: NAME-1.jsonl, NAME-2.jsonl and so on. Returns its path.
Result<std::string> new_live_history(const std::string& name);
/// Violated if a run went wrong. Undecided after Ctrl-C. Inconclusive if a run showed nothing.
harness::ExitCode live_code(const Score& score);

/// Tests all installed services under all faults, and prints a table.
harness::ExitCode live_table(const LiveArguments& arguments, TestOptions options);

/// The same test with a simulated service. `real` gives its version and the length of the work.
struct LiveModel {
    Score score;
    std::string scenario;  ///< file
};
Result<LiveModel> run_live_model(const std::string& service, const TestOptions& options,
                                 const TestResult& real);

}  // namespace lockstep::real::live::command
