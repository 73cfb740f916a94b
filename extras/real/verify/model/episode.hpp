#pragma once

#include "extras/real/engine/setup.hpp"
#include "extras/real/episodes/result.hpp"
#include "extras/real/verify/model/application.hpp"
#include "extras/real/verify/model/observed.hpp"
#include "extras/real/verify/model/options.hpp"
#include "sim/fault.hpp"

#include <cstdint>
#include <numeric>
#include <optional>
#include <vector>

namespace lockstep::real::verify {

/// The programs under test.
struct Subject {
    Options options{};
    Setup setup{};  ///< has the servers as its parts
    Application application{};
};

/// One run, with its faults written out. Times count from the end of the setup.
struct Episode {
    std::uint64_t seed = 1;   ///< decides how long packets take, and which thread runs
    std::size_t clients = 0;  ///< all programs, or none
    Duration length{};        ///< within which the timed faults end
    sim::FaultPlan faults{};
    std::vector<Duration> starts{};  ///< of each program; those that are missing start at once
    bool jitters = false;            ///< latencies keep changing
    Choices choices{};
    /// The signatures of the requests in which it differs from the nearest run that passes. They
    /// choose the lines of its story, and change nothing else.
    std::vector<std::uint64_t> evidence{};
    bool is_hasty = false;  ///< the workers do not get --longest-recovery after a failed check
    /// From then on no time is skipped, and workers that still change data after an hour are stuck.
    std::optional<Duration> unskipped_from{};

    // These are for control runs and explanations, and are never stored.
    std::optional<Duration> check_at{};  ///< absent: when the workers have ended
    bool has_one_copy = false;           ///< of each worker
    Duration clock_step{};               ///< of the setup and the check
    Duration more_work{};                ///< is added to --for
    std::vector<Duration> recoveries{};  ///< are tried before the longest one

    bool has_faults() const { return !faults.empty() || !choices.faults.empty(); }
};

/// The part of a run's result that is specific to `verify`.
struct OwnResult {
    Observed observed{};
    /// With Observed::recovery: the verdict of the hasty run, whose story and digest this has.
    Verdict excused{};
};

/// The whole result of a run. Do not add data members here: only the two base classes are
/// serialized and sent between processes. Add them to OwnResult.
struct RunResult : EpisodeResult, OwnResult {
    std::uint64_t requests() const {
        return std::accumulate(observed.requests.begin(), observed.requests.end(),
                               std::uint64_t{0});
    }
};
using Played = PlayedAs<RunResult>;

/// Returns the members that lockstep::packed() serializes.
inline auto members_of(OwnResult& one) {
    auto& [observed, excused] = one;
    return std::tie(observed, excused);
}
inline auto members_of(RunResult& one) {
    static_assert(sizeof(RunResult) == sizeof(EpisodeResult) + sizeof(OwnResult));
    return std::tie(static_cast<EpisodeResult&>(one), static_cast<OwnResult&>(one));
}

/// True if the user's check or --fail-on has objected, and not Lockstep.
inline bool is_users_objection(Outcome outcome) {
    return outcome == Outcome::CheckFailed || outcome == Outcome::AssertionFailed;
}

}  // namespace lockstep::real::verify
