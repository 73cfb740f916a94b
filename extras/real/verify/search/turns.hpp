#pragma once

#include "extras/real/verify/search/frontier.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

namespace lockstep::real::verify {

/// Chooses which test cases to run next. Users often stop a search after a few minutes, so the
/// search first tries every kind of fault once. After that, it alternates between:
/// - breadth: the best case for the next kind of fault, in round-robin order;
/// - depth: the best case in the queue with the highest priority.
class Turns {
public:
    /// How many more test cases the search may run.
    struct Room {
        std::uint64_t of_groups = 0;  ///< shared by the queues Infrastructure and Groups
        std::uint64_t of_rest = 0;
    };

    /// Set `is_only_infrastructure` if the user has enabled only infrastructure faults, such as
    /// outages and failovers. Their test cases then run first.
    Turns(Frontier& frontier, bool is_only_infrastructure)
        : frontier_(frontier), is_only_infrastructure_(is_only_infrastructure) {}

    /// Returns the first batch: the most promising test case for each kind of fault.
    std::vector<Case> opening();
    /// Removes up to `most` test cases from the queues and returns them, within the limits of
    /// `room`. An empty result means that the search is over.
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

}  // namespace lockstep::real::verify
