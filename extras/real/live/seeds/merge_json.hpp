#pragma once

#include "core/base/result.hpp"
#include "extras/real/episodes/migrations.hpp"
#include "extras/real/episodes/shard_reader.hpp"
#include "extras/real/live/seeds/seeds_report.hpp"

#include <string>
#include <vector>

namespace lockstep::real::live {

inline constexpr ShardFormat format_of_seeds{2, migrate_shard_of_live};

/// Joins the files that report_json() wrote for the shards of one exploration. Refuses a missing
/// shard, unless `is_partial`. The findings have no stories.
Result<SeedsReport> merged_report(const std::vector<std::string>& paths, bool is_partial);

}  // namespace lockstep::real::live
