#pragma once

#include "extras/real/verify/model/episode.hpp"

namespace lockstep::real::verify {

/// How a failed run is repeated, to see whether the failure is Lockstep's own haste.
struct Patience {
    Duration recovery{};  ///< is added to the time that workers get after the last fault
    Duration idle{};      ///< passes between the workers' end and the check
    bool pauses_only_if_allowed = false;
};

/// Makes one run as described by `episode`. First empties `files.folder`, which may hold files of
/// an earlier run.
RunResult play_once(const Subject& subject, const Episode& episode, const EpisodeFiles& files,
                    Patience patience);

}  // namespace lockstep::real::verify
