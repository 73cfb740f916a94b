#pragma once

#include "extras/advisor/logs/series/sink.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace lockstep::logs {

/// Notices the samples of a gauge. A gauge such as "longest pause of the last two minutes" reports
/// one pause in each sample of that time, and zero while there is none.
class HeldValues {
public:
    /// `name` may show that the values are those of a gauge. Otherwise a run of zeros does.
    /// `sampled`: the format has nothing but samples.
    HeldValues(Measure measure, const std::string& name, bool sampled);

    /// Takes the value of the current line and time. Returns true if it is an event of its own.
    /// Otherwise counts the line as skipped, or leaves the decision to finish().
    bool is_event(const std::string& series, Duration value, Sink& sink);
    void finish(Sink& sink);

private:
    struct Last {
        Duration at;
        Duration value;
        Duration step;          ///< from the sample before
        std::uint64_t run = 0;  ///< evenly spaced samples with this value
    };

    struct Sample {
        Duration at;
        Duration value;
        std::uint64_t line = 0;
    };

    /// Takes a zero or a repeat. Counts it as skipped if it is known to be no event.
    bool skips(Duration value, Sink& sink);

    Measure measure_;
    bool is_gauge_;
    bool skipped_any_ = false;
    std::uint64_t doubtful_line_ = 0;  ///< in a run of equal values that count as events
    std::map<std::string, Last> last_;
    std::vector<Sample> undecided_;  ///< zeros and repeats before any sign of a gauge
};

}  // namespace lockstep::logs
