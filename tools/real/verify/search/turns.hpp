#pragma once

#include "tools/real/verify/search/frontier.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace lockstep::verify {

/// Chooses which cases to run next. Users often stop a search after a few minutes, so it begins
/// with the best case of each kind of fault. After that, it alternates between:
/// - breadth: the best case of the next kind of fault, in round-robin order;
/// - depth: the best case of the most promising lane.
class Turns {
public:
    /// How many more cases the search may try.
    struct Room {
        std::uint64_t of_groups = 0;  ///< for Lane::Infrastructure and Lane::Groups
        std::uint64_t of_rest = 0;
    };

    /// Set `is_only_infrastructure` if the user has enabled only infrastructure faults.
    /// Lane::Infrastructure then runs first.
    Turns(Frontier& frontier, bool is_only_infrastructure)
        : frontier_(frontier), is_only_infrastructure_(is_only_infrastructure) {}

    /// Takes the best case of each kind.
    std::vector<Case> opening();
    /// Takes up to `most` cases. The result is empty only if `room` allows none of the remaining
    /// cases.
    std::vector<Case> next(std::size_t most, Room room);

private:
    std::optional<Case> best_of(FaultKind kind, Lane last);
    std::optional<Case> for_breadth(const Room& room);
    std::optional<Case> for_depth(const Room& room);

    Frontier& frontier_;
    const bool is_only_infrastructure_;
    std::size_t kinds_asked_ = 0;
    bool is_turn_of_depth_ = false;
};

}  // namespace lockstep::verify
