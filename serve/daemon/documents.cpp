#include "serve/daemon/documents.hpp"

#include "core/node/config.hpp"

#include "serve/common/failure.hpp"
#include <fmt/core.h>
#include <nlohmann/json.hpp>

#include <charconv>
#include <ctime>

namespace lockstep::serve {
namespace {

/// The members of a JSON object. Remembers the first that is missing or wrong.
class Members {
public:
    explicit Members(std::string_view text) : json_(nlohmann::json::parse(text, nullptr, false)) {}

    std::string text(const char* name) const {
        const auto found = json_.find(name);
        return found != json_.end() && found->is_string() ? found->get<std::string>() : "";
    }

    std::uint64_t number(const char* name, std::uint64_t lowest, std::uint64_t highest) {
        const auto found = json_.find(name);
        if (found != json_.end() && found->is_number_unsigned()) {
            const auto value = found->get<std::uint64_t>();
            if (value >= lowest && value <= highest) return value;
        }
        if (problem_.empty())
            problem_ = fmt::format("has no valid \"{}\"; expected a whole number from {} to {}",
                                   name, lowest, highest);
        return lowest;
    }

    const std::string& problem() const { return problem_; }

private:
    nlohmann::json json_;
    std::string problem_;
};

/// Reads "2030-01-31T23:59:59.123Z". Returns microseconds since 1970, or a negative number.
std::int64_t microseconds_of(const std::string& timestamp) {
    std::tm fields{};
    const char* const rest = ::strptime(timestamp.c_str(), "%Y-%m-%dT%H:%M:%S.", &fields);
    if (rest == nullptr) return -1;
    const char* const end = timestamp.data() + timestamp.size();
    std::uint16_t ms = 0;
    if (end - rest != 4 || std::from_chars(rest, end, ms).ptr != end - 1 || rest[3] != 'Z')
        return -1;
    return ::timegm(&fields) * million + std::int64_t{ms} * 1'000;
}

}  // namespace

Result<Backup> parse_backup(std::string_view text) {
    constexpr std::uint64_t year_ms = 366ULL * 86'400'000;
    Members members(text);
    if (members.text("format") != "lockstep-backup")
        return failure("is not a whole backup; expected what `lockstepctl backup FILE` writes");
    if (const auto version = members.number("version", 1, UINT32_MAX); version != 1)
        return failure(
            fmt::format("has format version {}, but this program reads only version 1; run the "
                        "release that wrote it",
                        version));
    Backup backup;
    backup.shards = static_cast<std::uint32_t>(members.number("shards", 1, node::max_groups));
    backup.highest_token = members.number("highestToken", 0, highest_first_token - 1);
    backup.lease_max =
        milliseconds(static_cast<std::int64_t>(members.number("leaseMaxMs", 1, year_ms)));
    if (!members.problem().empty()) return failure(members.problem());
    backup.taken_at_us = microseconds_of(members.text("takenAt"));
    if (backup.taken_at_us < 0)
        return failure("has no valid \"takenAt\"; expected a time like 2030-01-31T23:59:59.000Z");
    return backup;
}

Result<raft::Identity> parse_new_member(std::string_view text) {
    Members members(text);
    raft::Identity identity;
    const std::string cluster = members.text("cluster");
    const char* const end = cluster.data() + cluster.size();
    if (cluster.size() != 16 ||
        std::from_chars(cluster.data(), end, identity.cluster, 16).ptr != end)
        return failure("has no valid \"cluster\"; expected 16 hexadecimal digits");
    identity.member = NodeId(static_cast<std::uint32_t>(members.number("member", 1, UINT32_MAX)));
    identity.groups = static_cast<std::uint32_t>(members.number("shards", 1, node::max_groups));
    if (!members.problem().empty()) return failure(members.problem());
    return identity;
}

std::string error_in(std::string_view text) {
    const std::string error = Members(text).text("error");
    return error.empty() ? std::string(text.substr(0, 200)) : error;
}

}  // namespace lockstep::serve
