#pragma once

#include "extras/advisor/logs/series/sink.hpp"

#include <cstdint>
#include <optional>
#include <vector>

namespace lockstep::logs {

/// Packets in a row that got no answer.
struct PingGap {
    std::uint64_t packets = 0;
    std::uint64_t line = 0;
    std::optional<Duration> after;   ///< when the last answered packet before it was sent
    std::optional<Duration> before;  ///< when the first answered packet after it was sent
    Duration length = {};            ///< known when the run has ended
    Duration at = {};                ///< on the axis of the file, if it has times
};

/// Finds the gaps in one run of ping.
class PingRun {
public:
    /// `first` is the first sequence number, if the beginning of the run is in the file.
    explicit PingRun(std::optional<std::uint16_t> first = {}) : expected_(first) {}

    /// `sent` is on the axis of the file.
    void answered(std::optional<std::uint64_t> sequence, std::optional<Duration> sent,
                  std::uint64_t line);
    /// Call it for each line that reports a packet without an answer.
    void unanswered(std::optional<std::uint64_t> sequence, bool waited_for_timeout);
    /// `took` is zero if the summary does not say it.
    void summary(std::uint64_t sent, std::uint64_t received, Duration took);

    struct Outcome {
        std::vector<PingGap> gaps;
        Duration took;
        bool assumed_interval = false;
    };
    Outcome end(std::uint64_t line);

private:
    std::optional<Duration> interval() const;

    std::vector<PingGap> gaps_;
    std::optional<std::uint16_t> expected_;
    std::uint64_t packets_ = 0;     ///< up to the last answer
    std::uint64_t unnumbered_ = 0;  ///< reported without a number since the last answer
    std::uint64_t numbered_ = 0;    ///< reported with a number since the last answer
    bool waits_ = false;            ///< this ping waits for a timeout before it sends again
    std::optional<Duration> first_sent_, last_sent_;
    std::uint64_t packets_at_first_ = 0;
    std::optional<Duration> summary_interval_;
};

}  // namespace lockstep::logs
