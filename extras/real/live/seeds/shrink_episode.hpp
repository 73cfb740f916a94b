#pragma once

#include "extras/real/live/seeds/runner.hpp"
#include "tools/repro/shrink/shrink.hpp"

#include <string>

namespace lockstep::real::live {

/// An episode, and the failure that it has given.
struct FailedEpisode {
    Episode episode;
    EpisodeResult result;
};

struct ShrunkEpisode {
    FailedEpisode failure;
    /// What shrinking removed, such as "14 faults to 2; 4 clients to 2; 45 s to 9 s".
    std::string reduction;
};

/// Finds a smaller episode with a failure of the same kind. The result does not depend on the
/// number of jobs, unless time runs out.
ShrunkEpisode shrink_episode(const Runner& runner, const FailedEpisode& failure,
                             const repro::ShrinkOptions& options);

}  // namespace lockstep::real::live
