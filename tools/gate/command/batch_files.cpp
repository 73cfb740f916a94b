#include "tools/gate/command/batch_files.hpp"

#include "core/base/format.hpp"
#include "harness/report/export_json.hpp"
#include "harness/services.hpp"
#include "harness/verdict/result_lines.hpp"
#include "support/text/text.hpp"
#include "tools/gate/junit.hpp"
#include "tools/gate/minimums.hpp"

#include <cstdio>
#include <unistd.h>
#include <utility>

namespace lockstep::cli {

BatchFiles::BatchFiles(OutputFile json, OutputFile junit, OutputFile rates)
    : json_(std::move(json)), junit_(std::move(junit)), rates_(std::move(rates)) {}

Result<BatchFiles> BatchFiles::open(const std::string& json, const std::string& junit,
                                    const std::string& rates) {
    if (same_file(json, junit) || (json == "-" && junit == "-"))
        return Error{"--junit: this file is also used for --json; write to another one", junit};
    auto json_file = OutputFile::open("--json", json);
    if (!json_file) return json_file.error();
    auto junit_file = OutputFile::open("--junit", junit);
    if (!junit_file) return junit_file.error();
    if (same_file(rates, json) || same_file(rates, junit) ||
        (rates == "-" && (json == "-" || junit == "-")))
        return Error{"--rates: this file is also used for --json or --junit; write to another one",
                     rates};
    auto rates_file = OutputFile::open("--rates", rates);
    if (!rates_file) return rates_file.error();
    return BatchFiles(std::move(json_file).value(), std::move(junit_file).value(),
                      std::move(rates_file).value());
}

void BatchFiles::name_subject(const harness::Batch& batch,
                              const std::vector<scenario::Scenario>& scenarios) {
    subject_ = harness::subject_and_client(harness::those_that_ran(scenarios, batch.tallies));
}

ExitCode BatchFiles::write(const harness::Batch& batch, const std::string& build, bool verbose,
                           std::uint32_t plan_epoch) {
    const bool wants_table =
        !json_.is_standard_output() && !junit_.is_standard_output() && !rates_.is_standard_output();
    // Write the files first, so that they are complete even if printing the table fails.
    if (json_) json_.write(harness::batch_json(batch, {version_number(), build, plan_epoch}));
    if (junit_) junit_.write(harness::batch_junit(batch));
    if (rates_) rates_.write(harness::rates_text(harness::measured_rates(batch)));
    const ExitCode code = harness::exit_code(batch);
    bool whole = true;
    for (OutputFile* file : {&json_, &junit_, &rates_})
        if (const std::string why = file->close(); !why.empty()) {
            fmt::print(stderr, "{}: {}\n", harness::program_name(), why);
            whole = false;
        }
    if (wants_table)
        fmt::print("{}", harness::batch_text(batch, harness::printing_for(STDOUT_FILENO, verbose),
                                             subject_));
    return !whole && code == ExitCode::AsExpected ? ExitCode::Undecided : code;
}

}  // namespace lockstep::cli
