#pragma once

#include "core/base/prng.hpp"
#include "harness/run.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::harness {

/// Fills the heap with blocks of many sizes and frees about half of them, as the salt decides.
/// Later allocations then get other addresses. So a run that depends on addresses gives a different
/// result. The destructor frees the remaining blocks.
class HeapNoise {
public:
    explicit HeapNoise(std::uint64_t salt);

private:
    std::vector<std::unique_ptr<std::byte[]>> blocks_;
};

using RunWith = std::function<Outcome(std::uint64_t seed, const RunOptions& options)>;

struct SeedDigest {
    std::uint64_t seed = 0;
    std::uint64_t digest = 0;
    bool operator==(const SeedDigest&) const = default;
};

struct TwiceResult {
    std::vector<SeedDigest> digests;  ///< digests of the first pass, in the order of the seeds
    /// The first seed whose second run gave a different result.
    std::optional<std::uint64_t> different;
    /// Where the two runs start to differ. Includes what two more runs with a log have shown.
    std::string explanation;
    bool unfinished = false;  ///< interrupted, or a seed was given up
};

/// Runs the seeds, then runs them again in another process, in reverse order and with heap noise.
/// Compares digests and checkpoints. SIGINT or SIGTERM ends the second pass early. The first pass
/// ends early only if the caller has created a StopSignals object.
TwiceResult run_twice(const RunWith& run, std::uint64_t first_seed, std::uint64_t seeds);

/// Describes where two outcomes of the same seed start to differ. If both have a log, gives the
/// first event that differs. Otherwise gives the window between two checkpoints. Returns "" if the
/// outcomes are the same.
std::string first_difference(const Outcome& a, const Outcome& b);

}  // namespace lockstep::harness
