#pragma once

#include "tools/repro/story/storyteller.hpp"

#include <cstddef>
#include <vector>

namespace lockstep::repro {

struct ShortStory {
    std::vector<StoryLine> lines;
    std::size_t before = 0;  ///< main events that were left out before the lines
    std::size_t after = 0;
    bool is_fault_free = false;  ///< nothing went wrong, so the lines are only a sample
};

/// Chooses the few lines that lead to the point of a run: the first line with the highest
/// StoryPoint. If the run was cut off, its end is the point. Adds the highlights.
ShortStory short_story(std::vector<StoryLine> lines, bool cut_off);

}  // namespace lockstep::repro
