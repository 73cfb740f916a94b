#pragma once

#include "core/base/result.hpp"
#include "extras/history/check/checker.hpp"
#include "extras/history/read/record_source.hpp"
#include "extras/history/read/terms.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::history {

/// The result of judging a history. Evidence names its lines as `line_of_file` does.
struct HistoryReport {
    std::vector<std::string> files;
    Terms terms;
    std::vector<Finding> findings;
    std::uint64_t lines = 0;
    std::uint64_t operations = 0;
    std::uint64_t open_calls = 0;
    std::size_t processes = 0;
    std::size_t locks = 0;
    std::size_t resources = 0;
    std::int64_t first_time = 0;
    std::int64_t last_time = 0;
    /// Proof that the clocks differ by more than the history allows. The verdicts may be wrong
    /// then.
    std::optional<ClockDifference> clocks_differ;
    std::vector<Warning> warnings = {};
    /// Why the history shows nothing about the lock. Empty if it does.
    std::string inconclusive = {};

    const Finding& of(PropertyId id) const { return findings[static_cast<std::size_t>(id)]; }
    bool any(State state) const;
};

/// Called from time to time with the number of bytes and operations that were read so far.
using Progress = std::function<void(std::uint64_t bytes, std::uint64_t operations)>;

/// Reads and judges a history that consists of one or more open files, such as one for each
/// process. Merges them by time (see MergedRecords), without loading them. Errors name the file and
/// the line, what was found, and what was expected.
Result<HistoryReport> judge_files(const std::vector<HistoryFile>& files, const Given& given,
                                  const Progress& progress = {});
/// Judges the history in one open file, which has this name in messages.
Result<HistoryReport> judge_file(int fd, const std::string& file, const Given& given,
                                 const Progress& progress = {});

}  // namespace lockstep::history
