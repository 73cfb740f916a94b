#pragma once

#include "core/base/result.hpp"
#include "harness/run.hpp"
#include "tools/repro/story/story.hpp"

#include <cstdint>
#include <string>

namespace lockstep::repro::command {

/// A longer run keeps no log, unless an export needs it.
inline constexpr std::uint64_t events_logged = 250'000;
/// The cause of a violation is searched if at most this many events come before it.
inline constexpr std::uint64_t events_explained = 2'000'000;
/// Exports of longer runs are refused. Their logs would take several gigabytes.
inline constexpr std::uint64_t events_exported = 20'000'000;
/// The same for the events and messages of a log that keeps all messages, or is for a page.
inline constexpr std::uint64_t records_with_messages = 2'000'000;

/// With `WithinBudget`, the user has limited the run in another way.
enum class LogNeed : std::uint8_t { None, Whole, ForPage, WithinBudget };

struct ToldRun {
    harness::Outcome outcome;  ///< has no log if the run was long and nobody needed the log
    std::string story;
};

/// Runs the seed and tells its story. Returns an error if the caller needs the whole log, and the
/// beginning of the run shows that the log would be too long.
Result<ToldRun> run_with_story(const scenario::Scenario& scenario, std::uint64_t seed,
                               const harness::RunOptions& options, const StoryOptions& story,
                               LogNeed need);

/// The same for a run that has ended its process. The story ends at the crash.
ToldRun tell_until_crash(const scenario::Scenario& scenario, const harness::Outcome& crash,
                         const harness::RunOptions& options, const StoryOptions& story,
                         LogNeed need);

}  // namespace lockstep::repro::command
