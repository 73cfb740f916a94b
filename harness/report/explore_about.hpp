#pragma once

#include "harness/explore/results_layout.hpp"
#include "harness/report/batch.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <vector>

namespace lockstep::harness {

/// What a reader of stored results needs if the scenario files are not available: how to reproduce
/// the runs, and what the scenarios demand of them.
struct ExplorationAbout {
    std::vector<Repeat> repeats;
    std::vector<Demands> demands;
    bool whole_catalogue = false;
    /// Each scenario as it ran, or "" if the user has named none. `merge` repeats runs of it.
    std::vector<std::string> texts = {};
};

std::vector<std::byte> encode(const ExplorationAbout& about);
/// Returns std::nullopt if `encode` did not write these bytes.
std::optional<ExplorationAbout> decode_about(std::span<const std::byte> bytes,
                                             ResultsLayout layout = current_layout);

}  // namespace lockstep::harness
