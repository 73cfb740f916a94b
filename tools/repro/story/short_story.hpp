#pragma once

#include "tools/repro/story/storyteller.hpp"

#include <cstddef>
#include <vector>

namespace lockstep::harness {

struct ShortStory {
    std::vector<StoryLine> lines;
    std::size_t before = 0;  ///< main events that were left out before the lines
    std::size_t after = 0;
};

/// Chooses the few lines that lead to the point of a run: its first violation, or else the first
/// write that fencing refused, or else the first lock that a holder lost. If the run was cut off,
/// its end is the point.
ShortStory short_story(std::vector<StoryLine> lines, bool cut_off);

}  // namespace lockstep::harness
