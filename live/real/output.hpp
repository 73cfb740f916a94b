#pragma once

#include "live/real/loopback.hpp"
#include "live/situations/protocol.hpp"

#include <string>
#include <vector>

namespace lockstep::adapter {

/// A pipe through which other processes print lines.
class Output {
public:
    Output();

    /// For Launch::output or Launch::errors.
    int writer() const { return pipe_.writer.get(); }
    void watch(Poller& poller) const { poller.watch(pipe_.reader); }
    /// Returns the lines that have come. Does not wait, and reads at most what a pipe can hold.
    std::vector<std::string> lines();
    const std::string& unfinished_line() const { return buffer_.rest(); }

private:
    posix::Pipe pipe_;
    LineBuffer buffer_;
};

}  // namespace lockstep::adapter
