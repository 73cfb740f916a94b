#pragma once

#include "tools/live/seeds/runner.hpp"
#include "tools/live/seeds/seeds_report.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

/// The search of `lockstep verify`. docs/test-your-program.md describes its three parts.
namespace lockstep::verify {

/// With the runs that find the cases, and with control runs.
inline constexpr std::uint64_t most_runs_of_first_part = 150;
/// Without a limit of the user, the second part and the rest get so many runs.
inline constexpr std::uint64_t usual_runs_of_groups = 3'000;
inline constexpr std::uint64_t usual_runs_of_rest = 200;

struct SearchOptions {
    std::optional<std::uint64_t> most_runs{};
    std::chrono::milliseconds budget{0};  ///< wall time; zero: no limit
    harness::SeedRange seeds{};
    std::size_t most_faults = 2;
    /// Is called a few times a second. `stage` is empty while cases are tried.
    std::function<void(const std::string& stage, const harness::ExploreProgress&)> on_progress{};
};

/// Searches until the first failure, or until a limit. Adds all results to the report, which says
/// which shard this is. Sets in the runner what the first runs have shown. The cases and their
/// order do not depend on the number of jobs.
void search(adapter::SeedsReport& report, adapter::Runner& runner, const SearchOptions& options);

}  // namespace lockstep::verify
