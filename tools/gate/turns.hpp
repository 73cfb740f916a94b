#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace lockstep::gate {

/// The three kinds of work that share the budget of a gate.
enum class Lane : std::uint8_t {
    Adversary,
    Swarms,  ///< new seeds of the scenarios that draw random faults
    Fixed,   ///< the corpus, and new seeds of the other scenarios
};
inline constexpr std::size_t lane_count = 3;

/// Decides whose turn it is, so that the random search has had more than half of the time wherever
/// the budget ends.
class Turns {
public:
    enum class Work : std::uint8_t {
        None,
        Optional,
        Needed,  ///< without it, the gate is undecided
        Early,   ///< the first runs of each swarm, which find what only that swarm can find
        Last,    ///< it waits until no lane has other work
    };
    using Open = std::array<Work, lane_count>;  ///< by Lane

    /// The adversary finds its bugs soonest, so it has the first `head_start` for itself.
    explicit Turns(std::chrono::milliseconds head_start) : head_start_(head_start) {}

    /// Returns std::nullopt if no lane has work.
    std::optional<Lane> next(const Open& open) const;
    /// `open` is what next() was given for this turn.
    void took(Lane lane, const Open& open, std::chrono::microseconds time);

private:
    std::chrono::microseconds head_start_;         ///< what is left of it
    std::array<std::int64_t, lane_count> used_{};  ///< time, divided by the lane's weight then
};

}  // namespace lockstep::gate
