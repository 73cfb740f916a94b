#pragma once

#include "core/base/result.hpp"
#include "extras/advisor/advice/wants.hpp"
#include "extras/advisor/command/commands.hpp"
#include "extras/advisor/model/sweep.hpp"

#include <optional>
#include <string>
#include <vector>

namespace lockstep::advisor::command {

/// Returns the plan for the sweep that the arguments describe. Reads the input files.
Result<SweepPlan> lease_plan(const lease::command::LeaseArguments& arguments,
                             const std::vector<lease::Want>& wants);

/// Like the overload above, but takes inputs that are already loaded into `world`.
Result<SweepPlan> lease_plan(const lease::command::LeaseArguments& arguments,
                             const std::vector<lease::Want>& wants, Conditions world);

/// Reads the pauses, outages and other inputs.
Result<void> read_lease_sources(const lease::command::LeaseArguments& arguments, Conditions& world);

/// Returns the command that reproduces the sweep. Contains only options that affect the result.
std::string lease_command(const lease::command::LeaseArguments& arguments);

/// Reads a sweep from files that --json wrote. Several files are the shards of one sweep. Stores
/// the command that made the sweep in `command`.
Result<Sweep> lease_from(const std::vector<std::string>& files, std::string& command);

/// Splits the value of an option that takes several files.
std::vector<std::string> words_of_list(const std::string& list);
/// Returns the same words for a shell, each with a blank before it.
std::string shell_words(const std::string& list);

/// Parses "3 losses in 90d", or reads logs of lost leases and describes them in `log`.
Result<Observed> lease_observed(const std::string& text, Input& log);

struct LeaseSource {
    Source source;
    Source unanswered = {};  ///< outages that a log of round trips shows
};
/// Reads files, and adds rates with lengths ("2/month x 5s..90s"). If a rate has no lengths,
/// each event takes `otherwise`. An empty text means that there are no such events.
Result<LeaseSource> lease_source(const std::string& option, const std::string& text,
                                 logs::Measure measure, Duration otherwise,
                                 const lease::command::LeaseArguments& arguments);

/// Adds the outages that the log of round trips shows, unless the world already has longer ones.
/// Those of take_slow_answers() count, too.
Result<void> add_unanswered(Conditions& world, Source unanswered);

}  // namespace lockstep::advisor::command
