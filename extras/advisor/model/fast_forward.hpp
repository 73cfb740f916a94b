#pragma once

#include "core/base/prng.hpp"
#include "extras/advisor/model/occurrences.hpp"
#include "extras/advisor/model/raw_result.hpp"

#include <cstdint>
#include <deque>
#include <vector>

namespace lockstep::advisor {

/// Computes renewals that cannot fail, which is much faster than simulating their messages.
///
/// They follow the client's rules: each is due a random interval after the one before, and a pause
/// delays it. Whether a renewal is computed never depends on a later random number. So the next
/// event meets the holder at each point of its interval as often as in a simulation of every step.
class FastForward {
public:
    FastForward(const lease::Setting& setting, const Conditions& conditions, std::uint64_t seed,
                Duration bin);

    /// False if an answer can be so slow that the client loses its lease, or if more than about one
    /// answer in a thousand makes it repeat a renewal.
    bool possible() const { return harmless_.ns > 0 && unnoticed_.ns > 0; }

    /// From now on, computes all renewals between two pauses at once.
    void leap_in_strides() { strides_ = true; }

    struct Leap {
        Duration by;             ///< how much later the next simulated renewal is due
        std::size_t pauses = 0;  ///< how many of the given pauses are over by then
    };
    /// Computes renewals from `due` on. Leaves time for one simulated renewal before `until`, and
    /// before the first pause that could cost the lease. `pauses` must reach up to `until`.
    Leap leap(sim::SimTime due, sim::SimTime until, const std::deque<Occurrence>& pauses);
    /// Adds the renewals and the pauses that were computed for the bin with this number.
    void add_to(Bin& bin, std::size_t number) const;

    /// Convert between simulated time and the holder's slow clock.
    Duration simulated(Duration on_clock) const;
    Duration on_clock(Duration simulated) const;

private:
    /// Pauses that overlap or touch.
    struct Standstill {
        sim::SimTime from;
        sim::SimTime to;
        std::size_t pauses = 0;  ///< given pauses up to its end
    };
    /// Fills standstills_. Returns the time before which a computed renewal must be due.
    sim::SimTime look_ahead(sim::SimTime until, const std::deque<Occurrence>& pauses);
    /// Counts the renewals from `due` until shortly before `end`. Returns when the next is due.
    sim::SimTime stride(sim::SimTime due, sim::SimTime end);
    Bin& bin_at(sim::SimTime at);

    Prng prng_;
    std::int64_t clock_rate_;  ///< of the holder, in parts per million
    Duration bin_;
    Duration shortest_wait_, longest_wait_;  ///< from one renewal to the next
    Duration slowest_answer_;
    Duration harmless_;   ///< a shorter standstill cannot cost the lease
    Duration unnoticed_;  ///< a shorter standstill does not delay an answer past the next sending
    bool strides_ = false;
    std::vector<Standstill> standstills_;
    std::vector<Bin> bins_;
};

}  // namespace lockstep::advisor
