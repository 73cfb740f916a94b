#include "extras/real/episodes/migrations.hpp"

#include <nlohmann/json.hpp>

#include <cstdint>

namespace lockstep::real {
namespace {

/// The first format of both tools had no key for its number.
std::uint64_t stored_format(const nlohmann::json& shard) {
    return shard.value("format", std::uint64_t{1});
}

}  // namespace

void migrate_shard_of_live(nlohmann::json& shard) {
    if (stored_format(shard) >= 2) return;
    shard.at("exploration").emplace("has_servers", true);
    shard.emplace("command_checksum", 0U);
}

void migrate_shard_of_verify(nlohmann::json& shard) {
    const std::uint64_t format = stored_format(shard);
    if (format < 2) shard.emplace("cases", nullptr);
    if (format < 3) {
        for (const char* list : {"set_aside", "allowed_kinds", "listed_kinds"})
            shard.emplace(list, nlohmann::json::array());
        shard.emplace("stops_workers", false);
        shard.emplace("limits", "");
    }
    if (format < 4) {
        shard.emplace("lowered", nlohmann::json::array());
        shard.emplace("missing_kinds", nullptr);
    }
    if (format < 5) shard.emplace("command_checksum", 0U);
}

}  // namespace lockstep::real
