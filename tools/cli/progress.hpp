#pragma once

#include "harness/explore/explore.hpp"
#include "support/text/status_line.hpp"

#include <cstdint>
#include <set>
#include <string>

namespace lockstep::cli {

/// Shows the progress of an exploration on standard error. On a terminal, one line is updated in
/// place. Otherwise, a new line is printed every ten seconds.
class Progress {
public:
    /// `command` is printed at the start of each line that does not go to a terminal.
    explicit Progress(std::string command = "explore", const char* unit = "runs");
    /// Names the stage in the following lines. A new stage gets its first line at once.
    void enter(const std::string& stage);
    void show(const harness::ExploreProgress& progress);
    /// Removes the line from the terminal.
    void finish() { line_.finish(); }
    void count_failure() { ++failures_; }

private:
    std::string command_;
    const char* unit_;
    std::set<std::string> entered_;  ///< stages take turns, so only the first is news
    std::string stage_;
    text::StatusLine line_;
    std::uint64_t failures_ = 0;
};

}  // namespace lockstep::cli
