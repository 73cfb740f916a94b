#pragma once

#include "core/base/result.hpp"
#include "harness/explore/explore_store.hpp"
#include "harness/report/batch.hpp"

#include <cstdint>
#include <string>
#include <vector>

namespace lockstep::gate {

struct MergeOptions {
    /// Merges the results even if runs are missing. Otherwise missing runs are an error.
    bool partial = false;
    /// A directory that receives the merged results. It must not contain results yet. Empty: the
    /// merged results are not stored.
    std::string out;
};

struct Merged {
    harness::Batch batch;
    harness::ExplorationIdentity identity;  ///< the identity of the whole exploration
    std::uint64_t missing = 0;
    std::vector<std::string> texts;  ///< see ExplorationAbout
};

/// Merges the results of one exploration's shards. The merged results are equal to those of a
/// single process that runs all seeds. If a directory contains folders of shards, these are merged.
/// The function returns an error with advice if the results have different programs, plan epochs,
/// scenarios or seeds, or if a shard is present twice. Unless `partial` is set, a missing or
/// unfinished shard is an error, too.
Result<Merged> merge(const std::vector<std::string>& directories, const MergeOptions& options = {});

}  // namespace lockstep::gate
