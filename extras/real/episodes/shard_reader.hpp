#pragma once

#include "core/base/result.hpp"
#include "extras/real/episodes/tally.hpp"

#include <nlohmann/json_fwd.hpp>

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::real {

/// One value in the JSON of a shard. If it is not what the caller expects, its functions throw
/// what merge_shards() turns into an error.
class ShardValue {
public:
    explicit ShardValue(const nlohmann::json& json) : json_(&json) {}

    /// False for null.
    bool has(const char* key) const;
    ShardValue operator[](const char* key) const;
    std::vector<ShardValue> elements() const;
    std::string text() const;
    std::uint64_t number() const;
    Duration span() const;
    /// Nothing for null.
    std::optional<bool> truth() const;
    /// Of an array of text_json().
    std::vector<std::string> texts() const;

private:
    const nlohmann::json* json_;
};

RunRow row_in(ShardValue row);
/// The findings get no stories.
void add_findings(std::vector<Finding>& findings, ShardValue array);

struct ShardFormat {
    std::uint64_t newest;
    void (*migrate)(nlohmann::json& shard);  ///< from an older format to the newest
};

/// False also for a file that is no JSON.
bool shard_has(const std::string& path, const char* key);
/// Joins the files that shard_json() wrote for the shards of one exploration. Calls `add_own` for
/// each, in their order. Returns how many shards are missing, which is an error unless
/// `is_partial`.
Result<std::uint64_t> merge_shards(const std::vector<std::string>& paths, bool is_partial,
                                   const ShardFormat& format, Tally& tally,
                                   const std::function<void(ShardValue)>& add_own);
Error ended_early(std::size_t rows, std::uint64_t planned);

}  // namespace lockstep::real
