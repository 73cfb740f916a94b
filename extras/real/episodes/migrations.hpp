#pragma once

#include <nlohmann/json_fwd.hpp>

/// These give the JSON of an earlier release's shard the keys of today's format. They throw the
/// JSON library's exceptions for a bad file.
namespace lockstep::real {

void migrate_shard_of_live(nlohmann::json& shard);
/// What the release did not record becomes null: `cases` and `missing_kinds`.
void migrate_shard_of_verify(nlohmann::json& shard);

}  // namespace lockstep::real
