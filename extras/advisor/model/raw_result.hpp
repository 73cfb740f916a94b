#pragma once

#include "extras/advisor/model/sweep.hpp"
#include "sim/types.hpp"

#include <array>
#include <cstdint>
#include <vector>

namespace lockstep::advisor {

/// One loss of the lease by a holder whose process was alive.
struct Loss {
    sim::SimTime at;
    Harm::Kind kind = Harm::Kind::RoundTrip;
    std::uint32_t index = 0;  ///< position of the event in its source
    Duration length;
    bool stood_down = false;
    bool taken_over = false;
    std::uint64_t refused_writes = 0;
    Duration double_belief;
};

/// What happened in one bin of simulated time.
struct Bin {
    Counts counts;
    Duration without_holder;
    Duration double_belief;
};

/// How long it took until the next client had the lock. `at` is the time of the crash or release.
struct Takeover {
    sim::SimTime at;
    Duration takes;
};

inline constexpr std::size_t harm_kinds = 6;

/// The raw results of one setting.
struct RawResult {
    Duration bin;  ///< the length of each bin
    std::vector<Bin> bins;
    std::vector<Loss> losses;
    std::vector<Takeover> crashes;
    std::vector<Takeover> releases;
    std::vector<Takeover> failovers;  ///< `takes` is what a failover would have added to a takeover
    /// How often each event happened, by kind of harm and by its index in the source.
    std::array<std::vector<std::uint32_t>, harm_kinds> happened;
    /// For a timed series of pauses: where in the observation each round of the replay began.
    std::vector<Duration> phases;
    std::uint64_t steps = 0;
    std::uint64_t digest = 0;
};

}  // namespace lockstep::advisor
