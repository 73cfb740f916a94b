#pragma once

#include "core/base/result.hpp"
#include "tools/repro/command/claim.hpp"

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

namespace lockstep::repro::command {

/// The runs of a claim. The first is that of its own scenario.
struct ContrastRun {
    std::string label;
    scenario::Scenario scenario;
    /// One run shows no safety. The tests run the gates of the built-in claims' rows. Those of a
    /// user's file need more seeds now.
    enum class Safety : std::uint8_t { NotClaimed, Claimed, Tested } safety = Safety::NotClaimed;
};
/// Returns nothing if the claim has no contrast.
Result<std::vector<ContrastRun>> load_contrasts(const Claim& claim,
                                                const std::string& own_scenario);

/// Runs each with this seed. Returns a table of the claim's figures or, if it names none, the point
/// of each run.
std::string contrast_text(const Claim& claim, const std::vector<ContrastRun>& runs,
                          std::uint64_t seed, const std::function<bool()>& stop, std::size_t width);

}  // namespace lockstep::repro::command
