#include "core/node/backup.hpp"

#include "core/base/format.hpp"
#include "core/node/config.hpp"
#include "core/node/json_members.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace lockstep::node {
namespace {

/// Reads "2030-01-31T23:59:59.123Z". Returns microseconds since 1970, or a negative number.
std::int64_t microseconds_of(std::string_view timestamp) {
    constexpr std::string_view shape = "0000-00-00T00:00:00.000Z";
    const auto fits = [](char c, char wanted) {
        return wanted == '0' ? c >= '0' && c <= '9' : c == wanted;
    };
    if (!std::ranges::equal(timestamp, shape, fits)) return -1;
    const auto at = [&](std::size_t from, std::size_t digits) {
        unsigned value = 0;
        for (const char c : timestamp.substr(from, digits))
            value = value * 10 + static_cast<unsigned>(c - '0');
        return value;
    };
    const std::chrono::year_month_day date(std::chrono::year(static_cast<int>(at(0, 4))),
                                           std::chrono::month(at(5, 2)),
                                           std::chrono::day(at(8, 2)));
    if (!date.ok() || at(11, 2) > 23 || at(14, 2) > 59 || at(17, 2) > 60) return -1;
    const std::int64_t days = std::chrono::sys_days(date).time_since_epoch().count();
    const std::int64_t second = ((days * 24 + at(11, 2)) * 60 + at(14, 2)) * 60 + at(17, 2);
    return second * million + std::int64_t{at(20, 3)} * 1'000;
}

/// Returns why the clock may be below a token that was issued after the backup, or nullptr.
const char* doubt_about_clock(const Backup& backup, std::uint64_t clock) {
    if (std::cmp_greater_equal(backup.highest_token, backup.taken_at_us + 1'000))
        return "the tokens of the backup were ahead of the clock";
    if (std::cmp_less(clock, backup.taken_at_us))
        return "this machine's clock is earlier than the backup";
    return nullptr;
}

}  // namespace

Duration longest_promise(const lock::Table& table, const server::Config& config) {
    Duration longest = config.ttl_max;
    table.for_each_session(
        [&](SessionId, Duration ttl, const auto&) { longest = std::max(longest, ttl); });
    longest += config.lock_delay;
    // This includes the quiet time of a cluster that was itself restored.
    table.for_each_lock(
        [&](const lock::Hold&, Duration delay) { longest = std::max(longest, delay); });
    return std::min(longest, longest_lease);
}

std::int64_t lease_max_ms(std::span<const Reply> replies, const server::Config& config) {
    Duration longest = std::min(config.ttl_max + config.lock_delay, longest_lease);
    for (const Reply& reply : replies) longest = std::max(longest, reply.ttl);
    return (longest.ns + million - 1) / million;
}

Result<Backup> parse_backup(std::string_view text) {
    constexpr std::uint64_t year_ms = 366ULL * 86'400'000;
    JsonMembers members(text);
    if (members.text("format") != "lockstep-backup")
        return Error{"is not a whole backup; expected what `lockstepctl backup FILE` writes", {}};
    if (const auto version = members.number("version", 1, UINT32_MAX); version != 1)
        return Error{fmt::format("has format version {}, but this program reads only version 1; "
                                 "run the release that wrote it",
                                 version),
                     {}};
    Backup backup;
    backup.shards = static_cast<std::uint32_t>(members.number("shards", 1, max_groups));
    backup.highest_token = members.number("highestToken", 0, highest_first_token - 1);
    backup.lease_max =
        milliseconds(static_cast<std::int64_t>(members.number("leaseMaxMs", 1, year_ms)));
    if (!members.problem().empty()) return Error{members.problem(), {}};
    backup.covers_leases = members.is_true("coversLeases");
    backup.taken_at_us = microseconds_of(members.text("takenAt"));
    if (backup.taken_at_us < 0)
        return Error{"has no valid \"takenAt\"; expected a time like 2030-01-31T23:59:59.000Z", {}};
    return backup;
}

// The old cluster may have issued tokens after the backup, and so may an earlier restore of the
// same backup. Each issued fewer than one in a microsecond, so the clock is above them all.
Result<RestorePlan> plan_restore(const Backup& backup, const RestoreWishes& wishes,
                                 std::int64_t unix_us) {
    const auto clock = static_cast<std::uint64_t>(std::max<std::int64_t>(unix_us, 0));
    const char* const doubt = doubt_about_clock(backup, clock);
    if (doubt != nullptr && wishes.tokens_above == 0)
        return Error{fmt::format("{}, so later tokens could repeat; add --tokens-above N with a "
                                 "number above every token in your stores",
                                 doubt),
                     {}};
    const LogIndex first(std::max({clock, backup.highest_token + 1, wishes.tokens_above}));
    if (first.value > highest_first_token)
        return Error{"the clock of this machine is centuries ahead; set it, and try again", {}};
    // A limit that was lowered was most likely the default before.
    const Duration least = backup.covers_leases ? Duration() : default_server_config().ttl_max;
    return RestorePlan{first, wishes.quiet.value_or(std::max(backup.lease_max, least))};
}

}  // namespace lockstep::node
