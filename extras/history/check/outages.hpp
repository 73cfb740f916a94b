#pragma once

#include "harness/history/record.hpp"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace lockstep::history {

/// When processes did not run, by the faults in a history: pauses and crashes.
class Outages {
public:
    /// Takes a line with Op::Fault.
    void on(const Record& fault);
    /// Returns for how many ns the process was paused between these times.
    std::int64_t paused(const std::string& process, std::int64_t from, std::int64_t to) const;

    static bool is_crash(const Record& fault) {
        return fault.kind == Kind::Call && fault.fault.starts_with("crash");
    }
    bool is_crash_line(std::uint64_t line) const { return crash_lines_.contains(line); }

private:
    struct Pause {
        std::int64_t from = 0;
        std::int64_t to = INT64_MAX;
    };
    struct Process {
        std::set<std::string> open;  ///< ids of the faults that keep the last pause going
        std::vector<Pause> pauses;   ///< in order; they do not overlap
    };

    std::map<std::string, Process> processes_;
    std::set<std::uint64_t> crash_lines_;
};

}  // namespace lockstep::history
