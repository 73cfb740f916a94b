#include "tools/gate/command/batch_files.hpp"

#include "core/base/format.hpp"
#include "harness/report/export_json.hpp"
#include "harness/services.hpp"
#include "harness/verdict/result_lines.hpp"
#include "support/text/text.hpp"
#include "tools/gate/design_statements.hpp"
#include "tools/gate/junit.hpp"
#include "tools/gate/minimums.hpp"

#include <unistd.h>

namespace lockstep::gate::command {

Result<BatchFiles> BatchFiles::open(const std::string& json, const std::string& junit,
                                    const std::string& rates) {
    BatchFiles files;
    files.json_ = {"--json", json};
    files.junit_ = {"--junit", junit};
    files.rates_ = {"--rates", rates};
    if (const auto checked = cli::check_outputs({&files.json_, &files.junit_, &files.rates_});
        !checked)
        return checked.error();
    return files;
}

void BatchFiles::name_subject(const harness::Batch& batch,
                              const std::vector<scenario::Scenario>& scenarios,
                              const properties::Design& design) {
    const auto ran = harness::those_that_ran(scenarios, batch.tallies);
    subject_ = harness::subject_and_client(ran);
    design_ = design_statements(ran, design);
}

ExitCode BatchFiles::write(const harness::SettledBatch& batch, const std::string& build,
                           bool verbose, std::uint32_t plan_epoch) {
    const bool wants_table =
        !json_.is_standard_output() && !junit_.is_standard_output() && !rates_.is_standard_output();
    // Write the files first, so that they are complete even if printing the table fails.
    if (json_) json_.write(harness::batch_json(batch, {cli::version_number(), build, plan_epoch}));
    if (junit_) junit_.write(batch_junit(batch));
    if (rates_) rates_.write(rates_text(measured_rates(batch)));
    harness::OverallVerdict verdict = harness::verdict_of(batch);
    if (!cli::close_outputs({&json_, &junit_, &rates_}))
        verdict.add(harness::Status::Undecided, "a report was not written");
    if (!wants_table) return exit_code(verdict);
    const text::Printing how = text::printing_for(STDOUT_FILENO, verbose);
    fmt::print("{}", harness::batch_text(batch, how, subject_));
    for (const std::string& statement : design_)
        fmt::print("{}{}\n", how.paint(text::Tone::Warn, "design   "),
                   text::wrapped(statement, 9, how.width));
    return exit_code(verdict);
}

}  // namespace lockstep::gate::command
