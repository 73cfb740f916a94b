#pragma once

#include "tools/testing/verify/all_interleavings.hpp"
#include "tools/testing/verify/moves.hpp"

#include <cstdint>
#include <string>

namespace lockstep::tools::testing {

/// What a search has tried, and each limit that has cut it.
struct Coverage {
    int finished_faults = -1;  ///< all orders with up to so many were tried
    std::uint64_t runs_of_last_search = 0;
    std::uint64_t random_runs = 0;
    bool has_narrowed = false;
    bool has_sampled_loop = false;
    bool has_cut_loop = false;
    bool has_sampled_values = false;
    /// Of the calls that only the sweep of single faults reaches.
    std::uint64_t calls_in_loops = 0;
    std::uint64_t swept_in_loops = 0;
    std::uint64_t spared_after_stop = 0;
};

/// "all orders of 3 workers, 3 turns and up to 2 faults, and ...". `limits` has the wanted faults.
std::string coverage_text(const Coverage& covered, const SearchState& search,
                          const AllInterleavings::Limits& limits);

/// "no fault", "up to 2 faults"
std::string up_to(std::uint64_t faults);

}  // namespace lockstep::tools::testing
