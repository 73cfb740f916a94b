#pragma once

#include "tools/testing/common/run.hpp"
#include "tools/testing/verify/moves.hpp"

#include <cstdint>
#include <vector>

/// Workers that have nothing to do with each other multiply the orders, and take each other's share
/// of the random faults. So each group of related workers first gets a search of its own. The
/// search of all workers follows, so a wrong grouping hides nothing.
namespace lockstep::tools::testing {

/// Returns the groups of kinds of workers that have used the same locks, keys and services.
std::vector<Workers> groups_in(const Run& run);

/// Returns about how many calls the workers of SearchState::participants make while each ends one
/// turn.
std::uint64_t calls_of_a_turn(const SearchState& search);

}  // namespace lockstep::tools::testing
