#pragma once

#include "core/base/result.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

namespace lockstep::harness {

/// The part of an exploration that one machine runs. The seeds of each subject are split into
/// `count` consecutive ranges of nearly equal size. `index` says which range this is, counted from
/// 1.
struct Shard {
    std::uint64_t index = 1;
    std::uint64_t count = 1;

    bool operator==(const Shard&) const = default;
};

struct SeedRange {
    std::uint64_t first = 1;
    std::uint64_t count = 0;

    bool operator==(const SeedRange&) const = default;
};

/// "2/4"
std::string to_string(const Shard& shard);
/// Returns the folder for the shard's results, inside the exploration's folder: "shard-2-of-4".
std::string folder_of(const Shard& shard);
/// Returns the shard's part of the seeds. The parts of all shards do not overlap, and together they
/// cover all seeds.
SeedRange part_of(const Shard& shard, SeedRange seeds);

struct FoundShard {
    std::optional<Shard> shard;  ///< absent: this process runs all seeds
    std::string source;  ///< the environment variable that gave the shard; empty: the command line
};
/// Finds out which shard this process runs. `said` is the value of --shard: "2/4", "auto", "auto/4"
/// if the environment gives no count, or empty. The function reads the environment with `variable`
/// (usually getenv). For an empty value, it reads a scheduler only if LOCKSTEP_SHARDS is set:
///
///     LOCKSTEP_SHARD          "2/4"
///     SLURM_ARRAY_TASK_ID     with _COUNT, and _MIN and _STEP
///     JOB_COMPLETION_INDEX    of an indexed Kubernetes job, counted from 0. Kubernetes does not
///                             give the count, so it must be in LOCKSTEP_SHARDS
///     CI_NODE_INDEX           with CI_NODE_TOTAL, of GitLab's `parallel`
///
/// The error says what is missing. "1/1" means all seeds, whatever the environment says.
Result<FoundShard> find_shard(const std::string& said,
                              const std::function<const char*(const char*)>& variable);

}  // namespace lockstep::harness
