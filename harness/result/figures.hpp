#pragma once

#include "core/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace lockstep::harness {

/// A histogram of durations. Each is rounded up to whole microseconds with two significant digits.
struct Latencies {
    /// The last bucket stands for three years.
    static constexpr std::size_t buckets = 1'181;
    std::vector<std::uint64_t> counts;  ///< by bucket, without zeros at the end

    void add(Duration latency);
    std::uint64_t total() const;
    /// Returns the least duration that `percent` of all do not exceed, or std::nullopt if empty.
    std::optional<Duration> percentile(std::uint64_t percent) const;

    Latencies& operator+=(const Latencies& other);
    bool operator==(const Latencies&) const = default;
};

/// A time in which workers asked for a lock that no worker held.
struct TimeWithoutService {
    Duration length;
    Duration from;  ///< simulated time
    std::uint64_t seed = 0;

    bool operator==(const TimeWithoutService&) const = default;
};

/// How well the workers were served until they were told to finish, in one run or in several. Rude
/// clients and the probe are no workers. A sum does not depend on the order of its runs.
struct Figures {
    std::uint64_t runs = 0;  ///< 0: nothing was measured
    Duration measured;
    std::uint64_t messages = 0;          ///< of all processes
    Latencies acquires;                  ///< from the call to the grant
    std::uint64_t not_granted = 0;       ///< acquires that were refused, timed out or died
    std::uint64_t still_waiting = 0;     ///< acquires that were open at the end
    std::uint64_t longest_queue = 0;     ///< most open acquires of one lock at the same time
    TimeWithoutService without_service;  ///< the longest
    /// The longest time without work (properties/progress/work_gaps.hpp). Absent if work is not
    /// defined, as for a user's worker, and in the stored results of earlier releases.
    std::optional<TimeWithoutService> without_work = {};

    std::uint64_t grants() const { return acquires.total(); }
    /// Both are in thousandths, and zero if the divisor is zero.
    std::uint64_t milli_grants_per_second() const;
    std::uint64_t milli_messages_per_grant() const;

    Figures& operator+=(const Figures& other);
    bool operator==(const Figures&) const = default;
};

}  // namespace lockstep::harness
