#pragma once

#include "support/text/status_line.hpp"
#include "tools/repro/shrink/shrink.hpp"

namespace lockstep::repro::command {

/// Shows the progress of shrinking on standard error, in the same way as Progress.
class ShrinkProgress {
public:
    void show(const repro::ShrinkProgress& progress);
    /// Removes the line from the terminal.
    void finish() { line_.finish(); }

private:
    text::StatusLine line_;
};

}  // namespace lockstep::repro::command
