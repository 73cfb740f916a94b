#pragma once

#include <chrono>
#include <string_view>

namespace lockstep::text {

/// Shows the progress of long work on standard error. A terminal that can overwrite lines gets one
/// line that is updated in place. Otherwise, a new line is printed every ten seconds.
class StatusLine {
public:
    using Clock = std::chrono::steady_clock;

    /// Returns true if `show` would print now. Check this first if the line is expensive to
    /// compute.
    bool due() const;
    void show(std::string_view line);
    /// Lets the next call of `show` print, however recent the last line is.
    void hurry() { hurried_ = true; }
    /// Removes the line from the terminal. The destructor calls this, too.
    void finish();

    StatusLine();
    ~StatusLine() { finish(); }
    StatusLine(const StatusLine&) = delete;
    StatusLine& operator=(const StatusLine&) = delete;

    bool on_terminal() const { return terminal_; }

private:
    bool terminal_;
    bool visible_ = false;
    bool hurried_ = false;
    /// Time of the last line; before the first line, the time when the work began.
    Clock::time_point shown_;
};

}  // namespace lockstep::text
