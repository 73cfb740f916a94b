#pragma once

#include "core/base/time.hpp"
#include "extras/real/engine/verdict.hpp"
#include "extras/real/episodes/story.hpp"
#include "harness/run.hpp"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace lockstep::harness {

inline auto members_of(FaultCount& one) {
    auto& [kind, planned, started, missed, successors] = one;
    return std::tie(kind, planned, started, missed, successors);
}

}  // namespace lockstep::harness

/// An episode is one run of real programs in the sandbox. This folder has what all tools do with
/// episodes: play, shrink, store, replay and count them. Each tool says what its episodes are.
namespace lockstep::real {

struct EpisodeResult {
    std::string error = {};  ///< why the programs could not be run. If so, only `lacks` is valid
    Verdict verdict = {};
    /// Tells failures of different kinds apart, and survives shrinking: "two-holders", "LOCK-1".
    /// Empty unless is_failure().
    std::string kind = {};
    Duration failed_at = {};
    std::vector<StoryLine> story = {};  ///< faults, grants and losses, in order
    std::string version = {};           ///< of the server

    std::uint64_t grants = 0;                      ///< of the lock, if a lock is under test
    std::vector<harness::FaultCount> faults = {};  ///< by kind
    Duration simulated = {};
    std::uint64_t digest = 0;
    std::vector<std::string> lacks = {};   ///< see sandbox::World
    std::vector<std::string> inputs = {};  ///< see sandbox::World
};

/// What comes back from the process of an episode (lockstep::packed).
inline auto members_of(EpisodeResult& one) {
    auto& [error, verdict, kind, failed_at, story, version, grants, faults, simulated, digest,
           lacks, inputs] = one;
    return std::tie(error, verdict, kind, failed_at, story, version, grants, faults, simulated,
                    digest, lacks, inputs);
}

struct EpisodeFiles {
    std::filesystem::path folder;  ///< empty, and removed by the caller
    /// The path of the log and the history, without .log and .jsonl.
    std::string stem;
    bool has_timeline = false;          ///< if true, also write `stem`.html
    std::filesystem::path trace = {};   ///< see sandbox::Options::trace
    std::filesystem::path notice = {};  ///< the run writes status messages for the user here
};

/// `RunResult` is an EpisodeResult, or derived from it.
template <class RunResult>
struct PlayedAs {
    RunResult result;
    Duration processor = {};
    bool timed_out = false;            ///< if so, `result` is empty
    std::optional<bool> repeats = {};  ///< a second run was the same; absent: there was none

    bool has_verdict() const { return !timed_out && result.error.empty(); }
    bool failed() const { return has_verdict() && is_failure(result.verdict.outcome); }
    /// Without what only one tool knows.
    PlayedAs<EpisodeResult> common() const { return {result, processor, timed_out, repeats}; }
};
using Played = PlayedAs<EpisodeResult>;

template <class RunResult>
auto members_of(PlayedAs<RunResult>& one) {
    auto& [result, processor, timed_out, repeats] = one;
    return std::tie(result, processor, timed_out, repeats);
}

/// Throws if a bug of Lockstep has ended one of them.
bool is_same_run(const Played& one, const Played& other);
std::string digest_text(std::uint64_t digest);

}  // namespace lockstep::real
