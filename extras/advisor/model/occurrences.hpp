#pragma once

#include "core/base/prng.hpp"
#include "extras/advisor/model/sweep.hpp"
#include "sim/types.hpp"

#include <cstddef>
#include <cstdint>
#include <vector>

namespace lockstep::advisor {

/// One event, such as a stop. `index` is the position of its point or bucket in the series.
/// The parts of Source::added have one index each, from first_added_index() on.
struct Occurrence {
    sim::SimTime at;
    Duration length;
    std::uint32_t index = 0;
};

std::uint32_t first_added_index(const Source& source);

/// The model does not simulate a shorter pause, and only adds up its time.
inline Duration shortest_pause(const lease::Setting& setting) {
    return setting.lease / 1'000;
}
/// True for an assumed rate whose events are all shorter than `least`.
inline bool is_summed_up(const Source& part, Duration least) {
    return !part.from_series() && part.per_day > 0 && part.longest < least;
}

/// Determines when the events of a source happen in simulated time, and how long they take. This
/// depends only on the seed and the source, so all settings meet the same events at the same times.
///
/// A timed series is replayed in rounds. Each round begins at a random place in the observation,
/// goes on to its end, and continues from its start. The order and the distances of the events are
/// kept, except at these two seams. So bursts stay bursts. Events of other series, and of assumed
/// rates, come as a Poisson process.
class Occurrences {
public:
    /// Leaves out the points of a timed series that are shorter than `least`. Leaves out an
    /// assumed rate if all its events are that short.
    Occurrences(const Source& source, std::uint64_t seed, Duration least = {});

    /// Returns the next event, in the order of their times. Its time is SimTime::never() if there
    /// are no more events.
    Occurrence next();
    /// Returns the sum of the lengths that were left out and begin between `from` and `to`. If the
    /// user gave a rate in place of a log, returns the sum that this rate gives on average.
    Duration left_out(sim::SimTime from, sim::SimTime to) const;
    /// Returns the places in the observation at which the first `rounds` rounds begin.
    std::vector<Duration> phases(std::size_t rounds) const;

private:
    Occurrence next_own();
    void begin_round();
    Duration phase_of(std::int64_t round) const;
    Duration left_out_before(Duration place) const;
    Occurrence drawn();

    const Source& source_;
    Prng prng_;
    sim::SimTime at_{};
    // For timed series.
    std::uint64_t seed_;
    std::vector<std::uint32_t> kept_;  ///< points that are not left out
    /// For each point, the sum of the lengths that were left out before it.
    std::vector<Duration> left_out_sum_;
    std::int64_t round_ = 0;
    Duration phase_{};       ///< where the current round begins
    std::size_t first_ = 0;  ///< position in kept_ of the first event of the current round
    std::size_t given_ = 0;  ///< how many events of the current round were returned
    // For other sources.
    Duration mean_gap_{};
    double left_out_share_ = 0;  ///< the share of all time that the omitted short events take
    std::vector<std::uint64_t> below_;  ///< for each bucket, how many lengths lie before it
    // For Source::added.
    std::vector<Occurrences> added_;
    std::vector<Occurrence> coming_;  ///< the next event of each of parts_of()
};

/// Returns the longest length that an event of the source can have.
Duration longest_of(const Source& source);
/// Returns the 99.9th percentile of the lengths of the source's events.
Duration seldom_exceeded(const Source& source);

/// Returns a length for any time, such as a round trip. It depends only on the seed, the source and
/// the time. Without a timed series, it is constant for `slot`.
class Lengths {
public:
    static constexpr Duration slot = seconds(1);

    Lengths(const Source& source, std::uint64_t seed, const char* purpose);
    bool any() const { return source_.any(); }
    Duration at(sim::SimTime t) const;

private:
    const Source& source_;
    std::uint64_t seed_;
    std::vector<std::uint64_t> below_;
    mutable std::size_t last_ = 0;  ///< the point of the last answer, which usually fits the next
};

}  // namespace lockstep::advisor
