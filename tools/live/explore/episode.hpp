#pragma once

#include "core/base/time.hpp"
#include "harness/run.hpp"
#include "sim/fault.hpp"
#include "tools/live/explore/story.hpp"
#include "tools/live/own/test.hpp"
#include "tools/live/situations/setup.hpp"
#include "tools/live/situations/verdict.hpp"
#include "tools/verify/model/application.hpp"
#include "tools/verify/model/observed.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

/// Explores real programs: each seed draws what clients do and which faults happen.
namespace lockstep::adapter {

/// The programs under test.
struct Subject {
    /// With `own`, it describes only the servers and the lease.
    Setup setup;
    /// Given: the clients are Lockstep's own, for the service of this name, and the servers are
    /// under test. Faults and times of these options mean nothing.
    std::optional<live::TestOptions> own = {};
    std::string own_service = {};
    /// Kinds of failure that do not end an episode. Its result is the first failure of another
    /// kind, or else the first of these.
    std::vector<std::string> known = {};
    /// Given: the clients are the user's workers, and `setup` has the services as its parts.
    std::optional<verify::Application> application = {};

    bool knows(std::string_view kind) const { return std::ranges::count(known, kind) > 0; }
};

/// One run, with its faults written out. Times count from when servers and clients are ready.
struct Episode {
    std::uint64_t seed = 1;  ///< decides what clients do, how long packets take, which thread runs
    std::size_t clients = 3;
    Duration length;  ///< then all faults end, and the lock has to work again
    sim::FaultPlan faults = {};
    /// The `crash-kill` of a library's client begins with SIGTERM, and kills only at its end.
    bool shuts_down = false;
    /// Some releases of a library's clients are a Meeting, and nobody overtakes a waiter that is
    /// late for a free lock.
    bool aims_at_timers = false;

    // Only for an application.
    /// When each program starts, and perhaps the check. Empty: at once. Duration::max(): never.
    std::vector<Duration> starts = {};
    bool jitters = false;  ///< latencies keep changing
    verify::Choices choices = {};
    /// The signatures of the requests in which it differs from the nearest run that passes. They
    /// choose the lines of its story, and change nothing else.
    std::vector<std::uint64_t> evidence = {};

    bool has_faults() const { return !faults.empty() || !choices.faults.empty(); }
};

struct EpisodeResult {
    std::string error = {};  ///< why the programs could not be run. If so, only `lacks` is valid
    Verdict verdict = {};
    /// Tells failures of different kinds apart, and survives shrinking: "two-holders", "LOCK-1".
    /// Empty unless is_failure().
    std::string kind = {};
    Duration failed_at = {};
    std::vector<StoryLine> story = {};  ///< faults, grants and losses, in order
    std::string version = {};           ///< of the server

    std::uint64_t grants = 0;                      ///< of an application: its requests
    std::vector<harness::FaultCount> faults = {};  ///< by kind
    Duration simulated = {};
    std::uint64_t digest = 0;
    std::vector<std::string> lacks = {};   ///< see sandbox::World
    std::vector<std::string> inputs = {};  ///< see sandbox::World
    verify::Observed observed = {};
};

/// What comes back from the process of an episode (live::packed).
inline auto members_of(EpisodeResult& one) {
    return std::tie(one.error, one.verdict, one.kind, one.failed_at, one.story, one.version,
                    one.grants, one.faults, one.simulated, one.digest, one.lacks, one.inputs,
                    one.observed);
}

struct EpisodeFiles {
    std::filesystem::path folder;  ///< empty, and removed by the caller
    /// The path of the log and the history, without .log and .jsonl.
    std::string stem;
    bool has_timeline = false;         ///< also writes STEM.html
    std::filesystem::path trace = {};  ///< see sandbox::Options
};

/// Measures what judging needs, such as Setup::lease, in a run that is the same for all seeds.
/// Needs a process of its own, as a sandbox::World does. Throws Refusal.
Subject surveyed(const Subject& subject, const EpisodeFiles& files);

Episode drawn_episode(const Subject& subject, std::uint64_t seed);
/// Says which fault of an episode, perhaps one edited by hand, cannot be played. Empty: none.
std::string why_unplayable(const Subject& subject, const Episode& episode);
/// Ends soon after the first failure. Needs a process of its own, as a sandbox::World does.
EpisodeResult play_episode(const Subject& subject, const Episode& episode,
                           const EpisodeFiles& files);

}  // namespace lockstep::adapter
