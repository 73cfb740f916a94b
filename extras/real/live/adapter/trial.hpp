#pragma once

#include "extras/real/engine/setup.hpp"
#include "extras/real/engine/verdict.hpp"
#include "extras/real/live/situations/situations.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace lockstep::real::live {

/// One run of one situation, with a server and clients of its own.
struct Trial {
    Play play;
    std::string stem = {};  ///< the path of its files, without .jsonl, .html and .log
    std::optional<std::uint64_t> seed = {};  ///< given: the trial runs in the sandbox
    std::filesystem::path trace = {};        ///< see sandbox::Options
};

struct TrialResult {
    std::string error;  ///< why the test cannot go on. If there is one, the rest means nothing
    Verdict verdict;
    /// True if the machine has stalled, or a start has failed, so that another try may differ.
    bool may_be_chance = false;
    bool needs_force = false;  ///< see Play::is_forced
    bool may_be_luck = false;  ///< it has passed, but see outstays_lease()
    bool has_tokens = false;
    std::vector<std::string> faults;  ///< the kinds that have hit, for people
    std::string version;              ///< of the server
    Survey survey;

    // Only from the sandbox.
    std::uint64_t digest = 0;
    Duration simulated;
    std::vector<std::string> lacks;  ///< see sandbox::World
};

/// Runs the trial. Call this in a ChildRun with that folder.
/// Creates the file `started` in the temporary folder once the server and the clients are ready.
TrialResult run_trial(const Trial& trial, const Setup& setup, const std::filesystem::path& folder);

/// What comes back from that process (lockstep::packed).
inline auto members_of(Survey& one) {
    auto& [messages, takeover, hand_over, outlives_connection] = one;
    return std::tie(messages, takeover, hand_over, outlives_connection);
}
inline auto members_of(TrialResult& one) {
    auto& [error, verdict, may_be_chance, needs_force, may_be_luck, has_tokens, faults, version,
           survey, digest, simulated, lacks] = one;
    return std::tie(error, verdict, may_be_chance, needs_force, may_be_luck, has_tokens, faults,
                    version, survey, digest, simulated, lacks);
}

}  // namespace lockstep::real::live
