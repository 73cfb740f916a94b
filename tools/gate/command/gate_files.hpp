#pragma once

#include "core/base/result.hpp"
#include "tools/cli/output.hpp"
#include "tools/gate/command/commands.hpp"
#include "tools/gate/gate.hpp"

namespace lockstep::gate::command {

/// Writes the gate's results to standard output and to the files that options name. In GitHub
/// Actions, also writes annotations and the summary of the job.
class GateFiles {
public:
    static Result<GateFiles> open(const GateArguments& arguments);
    /// Returns the exit code for the report. If a file could not be written, success becomes
    /// `Undecided`.
    harness::ExitCode write(const GateReport& report);

private:
    GateFiles() = default;
    bool says_on_stdout() const;

    cli::OutputFile json_;
    cli::OutputFile junit_;
    cli::OutputFile summary_;
    bool verbose_ = false;
};

}  // namespace lockstep::gate::command
