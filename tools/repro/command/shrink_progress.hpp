#pragma once

#include "support/text/status_line.hpp"
#include "tools/repro/shrink/shrink.hpp"

namespace lockstep::cli {

/// Shows the progress of shrinking on standard error, in the same way as Progress.
class ShrinkProgress {
public:
    void show(const harness::ShrinkProgress& progress);
    /// Removes the line from the terminal.
    void finish() { line_.finish(); }

private:
    StatusLine line_;
};

}  // namespace lockstep::cli
