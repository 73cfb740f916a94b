#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace lockstep::harness {

/// The runs of one stage of the gate. The scenarios take turns, so that each has had its share
/// whenever the budget ends the stage.
struct SeedOrder {
    /// A minor scenario gets one seed for this many seeds of a major one.
    static constexpr std::uint64_t major_weight = 2;

    std::vector<std::size_t> major;
    std::uint64_t first_seed = 1;
    std::uint64_t seeds = 0;  ///< of each major scenario
    std::vector<std::size_t> minor = {};

    struct Run {
        std::size_t subject;
        std::uint64_t seed;
    };

    std::uint64_t size() const {
        return major.size() * seeds + minor.size() * ((seeds + major_weight - 1) / major_weight);
    }

    /// `place` must be less than size().
    Run operator[](std::uint64_t place) const {
        const std::uint64_t round_size = minor.size() + major.size() * major_weight;
        const std::uint64_t round = place / round_size;
        std::uint64_t turn = place % round_size;
        if (turn < minor.size()) return {minor[turn], first_seed + round};
        turn -= minor.size();
        return {major[turn % major.size()],
                first_seed + round * major_weight + turn / major.size()};
    }
};

}  // namespace lockstep::harness
