#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/setup.hpp"
#include "extras/real/episodes/result.hpp"
#include "extras/real/live/own/test.hpp"
#include "sim/fault.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

/// Explores real programs: each seed draws what clients do and which faults happen.
namespace lockstep::real::live {

/// The programs under test.
struct Subject {
    /// With `own`, it describes only the servers and the lease.
    Setup setup;
    /// Given: the clients are Lockstep's own, for the service of this name, and the servers are
    /// under test. Faults and times of these options mean nothing.
    std::optional<TestOptions> own = {};
    std::string own_service = {};
    /// Kinds of failure that do not end an episode. Its result is the first failure of another
    /// kind, or else the first of these.
    std::vector<std::string> known = {};

    bool knows(std::string_view kind) const { return std::ranges::contains(known, kind); }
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

}  // namespace lockstep::real::live
