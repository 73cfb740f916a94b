#pragma once

#include "core/base/result.hpp"
#include "core/base/strong.hpp"
#include "core/base/time.hpp"
#include "core/lock/table.hpp"
#include "core/node/ask.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

/// What a backup says, and how a new cluster must begin so that it keeps the old one's promises.
namespace lockstep::node {

/// A restored cluster begins at most here, which leaves 10^15 tokens below 2^53.
inline constexpr std::uint64_t highest_first_token = 8'000'000'000'000'000;

/// The answer to GET /cluster/backup.
struct Backup {
    std::uint32_t shards = 1;
    std::uint64_t highest_token = 0;
    Duration lease_max;  ///< for how long after the loss of the cluster its locks can stay taken
    /// False if `lease_max` is only some server's --lease-max, as in each backup of version 0.2.0.
    /// Leases that were granted under another limit may then be longer.
    bool covers_leases = false;
    std::int64_t taken_at_us = 0;  ///< since 1970, rounded down to a millisecond
};

/// A leader's part of a backup: for how long its group can keep a lock from others without another
/// call. A session keeps its lease for as long as it is renewed, whatever the limit has become.
Duration longest_promise(const lock::Table& table, const server::Config& config);
/// These two make a backup from the leaders' replies to Ask::Kind::Position. The server that took
/// the call adds its own limit, because it decides which leases its callers may have.
std::int64_t lease_max_ms(std::span<const Reply> replies, const server::Config& config);

/// Accepts any bytes. An error continues "The file ...".
Result<Backup> parse_backup(std::string_view text);

/// What the operator knows better than the backup.
struct RestoreWishes {
    std::optional<Duration> quiet{};
    std::uint64_t tokens_above = 0;  ///< zero: trust the clock
};

/// The arguments of restored_state().
struct RestorePlan {
    LogIndex first;
    Duration quiet;
};

/// `unix_us` is the time of day. Fails if that clock cannot keep tokens from repeating.
Result<RestorePlan> plan_restore(const Backup& backup, const RestoreWishes& wishes,
                                 std::int64_t unix_us);

}  // namespace lockstep::node
