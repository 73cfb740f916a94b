#pragma once

#include "tools/testing/verify/runner.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::tools::testing {

/// The states that a search has seen, each with the most faults that it could still place there.
class SeenStates {
public:
    /// Returns false if the state was seen before with at least so many faults left.
    bool add(std::uint64_t digest, std::uint32_t faults_left);

private:
    std::vector<std::uint64_t> slots_ = std::vector<std::uint64_t>(1'024);
    std::size_t size_ = 0;
};

/// True if an endless loop makes a call of a new kind so late that each run to there is expensive.
bool has_late_calls(const SearchState& search);

/// Which states count as alike. Only tests change this.
enum class Pruning : std::uint8_t { Sound, None, PlantedBug };

/// A depth-first search of all orders and all placements of faults. Each run repeats the choices of
/// the one before up to the last that has an alternative.
class AllInterleavings final : public Script {
public:
    struct Limits {
        std::uint32_t turns = 0;
        std::uint32_t rounds = 0;
        std::uint32_t faults = 0;
        std::uint64_t values = 0;  ///< of each random(n)
        Duration latency;
        bool faults_first = false;  ///< finds failures later, but shorter ones
        Pruning pruning = Pruning::Sound;
        bool mixes_tasks = true;  ///< false: of each worker, only the earliest call can come next
        /// Leaves an endless loop at once, even if a later round would make a call of a new kind.
        bool is_hasty = false;
    };
    AllInterleavings(SearchState& search, Limits limits);

    /// Makes this the single run of that name. Returns false if it is no such name.
    bool repeat(std::string_view name);
    /// Prepares the next run. Returns false if there is none.
    bool advance();

    const Limits& limits() const { return limits_; }
    bool has_sampled_loop = false;
    bool has_cut_loop = false;  ///< it went on for far longer than without faults
    bool has_sampled_values = false;
    bool has_strayed = false;  ///< the workers are not deterministic

    std::uint64_t rewind() override;
    bool steer(IdealWorld& world) override;
    std::string name() const override;
    std::uint64_t pick(Actor worker, std::uint64_t count, bool in_loop,
                       std::uint64_t salt) override;

private:
    struct Choice {
        std::uint64_t taken = 0;  ///< counted from the end if faults come first
        std::uint64_t count = 0;  ///< zero: unknown
        std::uint64_t trace = 0;
    };
    std::uint64_t choose(std::uint64_t count, std::uint64_t trace);
    void find_options(const IdealWorld& world, const std::vector<Move>& moves, Duration horizon,
                      const Move* only);
    bool is_known(const IdealWorld& world, const std::vector<Move>& moves);
    bool follows_long_loop(const IdealWorld& world, const std::vector<Move>& moves,
                           std::uint64_t excess);
    const Move* call_that_follows(const IdealWorld& world, const std::vector<Move>& moves) const;

    SearchState& search_;
    Limits limits_;
    Habits habits_;  ///< on which the seen states rely
    SeenStates seen_;
    std::vector<Choice> path_;
    std::size_t depth_ = 0;
    bool is_cut_ = false;  ///< the path ends in a state that was seen before
    bool is_single_ = false;
    bool has_met_endless_loop_ = false;
    bool skips_long_loops_ = false;
    std::vector<Move> options_;
    Move last_;
    /// `last_` has begun a turn quietly, or has struck the first call of such a turn.
    bool is_quiet_ = false;
};

}  // namespace lockstep::tools::testing
