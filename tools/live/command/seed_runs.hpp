#pragma once

#include "tools/cli/output.hpp"
#include "tools/live/command/commands.hpp"
#include "tools/live/seeds/seeds_report.hpp"

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

/// What `live --seeds` and `verify` share: running many seeds, and telling their results.
namespace lockstep::cli {

/// Zero for an empty text. The parser has checked the others.
std::chrono::milliseconds checked_time(const std::string& text);

/// Plays the seeds of the report, each failure twice, and adds their results. `play` is called in a
/// worker, and sets Played::episode.
void explore_seeds(adapter::SeedsReport& report, const adapter::Runner& runner,
                   const SeedsArguments& exploring,
                   const std::function<adapter::Played(std::uint64_t)>& play);

/// Prints to standard output, unless a report goes there.
struct Teller {
    harness::Printing printing;
    bool is_quiet = false;

    void operator()(const std::string& text) const;
    /// Also completes the report of an application.
    void summary(adapter::SeedsReport& report) const;
    /// Only the first finding gets its story, unless the user wants all.
    void finding(const adapter::Finding& one, bool is_first) const;
};
/// Prints the summary. Then works out each finding, and prints it.
void tell_results(adapter::SeedsReport& report, const adapter::Runner& runner,
                  const SeedsArguments& exploring, const Teller& tell);
void say_error(const adapter::SeedsReport& report);

/// adapter::work_out(), with progress lines. Without a budget, it does not shrink.
void work_out(adapter::Finding& finding, const adapter::Runner& runner,
              const adapter::SubjectOptions& options,
              std::optional<std::chrono::milliseconds> budget, const adapter::ReproPlace& place);

/// The files are opened before the work begins, so that a wrong path is an error at once.
struct ReportFiles {
    OutputFile json;
    OutputFile junit;

    static Result<ReportFiles> open(const std::string& json, const std::string& junit);
    ExitCode write(const adapter::SeedsReport& report);
};

}  // namespace lockstep::cli
