#include "tools/gate/command/gate_files.hpp"

#include "core/base/format.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/report/export_json.hpp"
#include "harness/services.hpp"
#include "support/text/text.hpp"

#include <cstdio>
#include <cstdlib>
#include <string_view>
#include <unistd.h>

namespace lockstep::gate::command {
namespace {

bool in_github_actions() {
    const char* said = std::getenv("GITHUB_ACTIONS");
    return said != nullptr && std::string_view(said) == "true";
}

std::string step_summary() {
    const char* path = std::getenv("GITHUB_STEP_SUMMARY");
    return path != nullptr ? path : "";
}

/// Appends, because earlier steps of the job may have written to the file.
void append_to_step_summary(const std::string& text) {
    const std::string path = step_summary();
    if (path.empty()) return;
    std::FILE* file = std::fopen(path.c_str(), "ab");
    const bool written =
        file != nullptr && std::fwrite(text.data(), 1, text.size(), file) == text.size();
    const bool closed = file == nullptr || std::fclose(file) == 0;
    if (!written || !closed)
        fmt::print(stderr, "gate: the summary could not be written to GITHUB_STEP_SUMMARY ({})\n",
                   text::printable(path));
}

}  // namespace

Result<GateFiles> GateFiles::open(const GateArguments& arguments) {
    GateFiles files;
    files.verbose_ = arguments.verbose;
    files.json_ = {"--json", arguments.json};
    files.junit_ = {"--junit", arguments.junit};
    if (!cli::same_file(arguments.summary, step_summary()))
        files.summary_ = {"--summary", arguments.summary};
    if (const auto checked = cli::check_outputs({&files.json_, &files.junit_, &files.summary_},
                                                {arguments.known, arguments.rates});
        !checked)
        return checked.error();
    return files;
}

bool GateFiles::says_on_stdout() const {
    return !json_.is_standard_output() && !junit_.is_standard_output() &&
           !summary_.is_standard_output();
}

ExitCode GateFiles::write(const GateReport& report) {
    const std::string markdown = gate_markdown(report);
    if (says_on_stdout()) {
        fmt::print("{}", gate_result_text(report, text::printing_for(STDOUT_FILENO, verbose_)));
        if (in_github_actions()) fmt::print("{}", gate_annotations(report));
    }
    append_to_step_summary(markdown);
    if (json_) json_.write(gate_json(report, {cli::version_number(), harness::build_id()}));
    if (junit_) junit_.write(gate_junit(report));
    if (summary_) summary_.write(markdown);
    harness::OverallVerdict verdict = verdict_of(report);
    if (!cli::close_outputs({&json_, &junit_, &summary_}))
        verdict.add(harness::Status::Undecided, "a report was not written");
    return exit_code(verdict);
}

}  // namespace lockstep::gate::command
