#pragma once

#include "extras/real/episodes/command/arguments.hpp"
#include "extras/real/episodes/tally.hpp"
#include "tools/cli/output.hpp"

#include <chrono>
#include <optional>
#include <string>
#include <vector>

/// Tells the results of many episodes.
namespace lockstep::real::episodes {

/// Prints to standard output, unless a report goes there.
struct Teller {
    text::Printing printing;
    bool is_quiet = false;

    void operator()(const std::string& text) const;
    /// Leaves out the story, unless `has_story` is set or the user wants all.
    void finding(const Finding& one, bool has_story) const;
};

/// Shrinks the failing run and writes its repro file, while printing progress. `budget` is the time
/// limit for shrinking; std::nullopt turns shrinking off.
void work_out(Finding& finding, Workers workers, std::optional<std::chrono::milliseconds> budget,
              const ReproPlace& place = {".lockstep/repros"});

/// The files are checked before the work begins, so that a wrong path is an error at once.
struct ReportFiles {
    cli::OutputFile json;
    cli::OutputFile junit;

    static Result<ReportFiles> open(const std::string& json, const std::string& junit,
                                    const std::vector<std::string>& inputs = {});
    template <class Report>
    harness::ExitCode write(const Report& report) {
        if (json) json.write(report_json(report));
        if (junit) junit.write(report_junit(report));
        return close(report.exit_code());
    }
    /// Returns that code, unless a file cannot be written.
    harness::ExitCode close(harness::ExitCode code);
};

}  // namespace lockstep::real::episodes
