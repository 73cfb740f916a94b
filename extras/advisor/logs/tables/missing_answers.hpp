#pragma once

#include "extras/advisor/logs/series/sink.hpp"

#include <vector>

namespace lockstep::logs::table {

/// Finds the times at which no series of round trips has a value. Either the service or the monitor
/// was down then, so they get a note, and do not count as outages.
class MissingAnswers {
public:
    /// Samples may come in any order.
    void see(WallTime at, bool has_value);
    void finish(Sink& sink);

private:
    struct Sample {
        WallTime at;
        bool has_value = false;
    };
    void measure_gaps();

    std::vector<Sample> samples_;
    Duration total_{};
    Duration longest_{};
    WallTime longest_from_{};
};

}  // namespace lockstep::logs::table
