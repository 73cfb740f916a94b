#pragma once

#include "core/base/result.hpp"
#include "harness/report/batch.hpp"
#include "properties/facts/design.hpp"
#include "scenarios/format/resolve.hpp"
#include "scenarios/format/scenario.hpp"
#include "tools/cli/output.hpp"
#include "tools/gate/command/commands.hpp"

#include <string>
#include <vector>

namespace lockstep::gate::command {

/// Writes the results of a batch to the files that --json, --junit and --rates name.
class BatchFiles {
public:
    static Result<BatchFiles> open(const std::string& json, const std::string& junit,
                                   const std::string& rates);
    /// Writes these files. Also prints the table, unless one of them goes to standard output.
    /// `build` identifies the program that ran the batch. Returns the exit code for the batch.
    harness::ExitCode write(const harness::SettledBatch& batch, const std::string& build,
                            bool verbose, std::uint32_t plan_epoch = scenario::plan_epoch);

    /// Lets write() say which code these scenarios tested, and what its design asks of the checks.
    void name_subject(const harness::Batch& batch, const std::vector<scenario::Scenario>& scenarios,
                      const properties::Design& design);

private:
    std::string subject_;
    std::vector<std::string> design_;
    cli::OutputFile json_;
    cli::OutputFile junit_;
    cli::OutputFile rates_;
};

}  // namespace lockstep::gate::command
