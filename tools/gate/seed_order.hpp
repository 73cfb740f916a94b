#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace lockstep::gate {

/// The runs of one stage of the gate. The scenarios take turns, so that each has had its share
/// whenever the budget ends the stage.
struct SeedOrder {
    /// A round has this many seeds of a major scenario, half as many of a minor one, and one seed
    /// of a rare one.
    static constexpr std::uint64_t round_seeds = 4;

    std::vector<std::size_t> major;
    std::uint64_t first_seed = 1;
    std::uint64_t seeds = 0;  ///< of each major scenario
    std::vector<std::size_t> minor = {};
    std::vector<std::size_t> rare = {};

    struct Run {
        std::size_t subject;
        std::uint64_t seed;
    };

    std::uint64_t size() const {
        return major.size() * seeds + minor.size() * ((seeds + 1) / 2) +
               rare.size() * ((seeds + round_seeds - 1) / round_seeds);
    }

    /// `place` must be less than size().
    Run operator[](std::uint64_t place) const {
        const std::uint64_t half_size = minor.size() + major.size() * 2;
        const std::uint64_t round = place / (rare.size() + 2 * half_size);
        std::uint64_t turn = place % (rare.size() + 2 * half_size);
        if (turn < rare.size()) return {rare[turn], first_seed + round};
        const std::uint64_t half = 2 * round + (turn - rare.size()) / half_size;
        turn = (turn - rare.size()) % half_size;
        if (turn < minor.size()) return {minor[turn], first_seed + half};
        turn -= minor.size();
        return {major[turn % major.size()], first_seed + half * 2 + turn / major.size()};
    }
};

}  // namespace lockstep::gate
