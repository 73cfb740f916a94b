#pragma once

#include "core/base/result.hpp"
#include "harness/explore/explore_shard.hpp"
#include "tools/live/seeds/runner.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

/// The search of `lockstep verify`.
namespace lockstep::adapter {

/// One order without a fault, one fault at one request, or one random seed.
struct Case {
    std::string fault;    ///< "none", the name of a Trouble, or "several"
    std::string request;  ///< of a single fault: "worker-a 3  redis: GET balance"
    /// A long pause or delay here shows when the others do what. Further runs end it at those
    /// moments.
    std::vector<Episode> episodes;
    std::optional<Played> known = {};  ///< planning has played its only episode
};

struct CasePlan {
    std::vector<Case> cases{};
    std::vector<std::string> sampled{};
    std::vector<std::string> warnings{};
    /// Why no search can prove anything: a line, and then details. If so, there are no cases.
    std::string doubt{};
    std::string version{};
    std::uint64_t runs = 0;  ///< that planning has taken
    Duration processor{};
};

/// Runs the application without faults, and sets what that shows in the runner. The plan is the
/// same in all shards. If `may_shorten`, lowers the longest pause to what the check can bear.
Result<CasePlan> plan_cases(Runner& runner, harness::SeedRange seeds, bool may_shorten);

/// Returns the first run that has not passed, or else the last one, with the sums of all runs. Only
/// for the function `in_worker` of Runner::play_all().
Played play_case(const Runner& runner, const Case& one);

Episode episode_with(Episode calm, const std::vector<Strike>& strikes);
/// The faults come at the requests of that run, or during its work.
Episode drawn_episode(const Subject& subject, const Observed& calm, std::uint64_t seed);

}  // namespace lockstep::adapter
