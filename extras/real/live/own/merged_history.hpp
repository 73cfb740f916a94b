#pragma once

#include "core/base/result.hpp"
#include "extras/history/judge_file.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

/// The history of a test with Lockstep's own clients.
namespace lockstep::real::live {

struct FaultSpan {
    std::string process;
    std::string fault;  ///< its name in the simulator
    std::int64_t from = 0;
    std::int64_t to = INT64_MAX;  ///< INT64_MAX: it has not ended
};

/// Writes the lines of all clients and the faults into one file, in the order of time. With a
/// drift, the first line says by how much the servers' clocks may run fast.
Result<void> merge_history(const std::vector<std::filesystem::path>& clients,
                           const std::vector<FaultSpan>& faults, const std::string& path,
                           std::int64_t drift_ppm = 0);
/// Judges the file as `lockstep check` does.
Result<history::HistoryReport> judge_history(const std::string& path);
/// Writes the timeline beside the history. Returns its path, or an empty string if that failed.
std::string write_timeline(const std::string& history, const history::HistoryReport& report);

/// Unlike std::filesystem::copy_file, this also writes to a device or a pipe.
Result<void> copy_bytes(const std::filesystem::path& from, const std::string& to);

}  // namespace lockstep::real::live
