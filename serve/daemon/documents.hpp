#pragma once

#include "core/base/result.hpp"
#include "core/base/time.hpp"
#include "core/raft/identity.hpp"

#include <cstdint>
#include <string>
#include <string_view>

/// The JSON documents that lockstepd reads. The functions accept any bytes.
namespace lockstep::serve {

/// A restored cluster begins at most here, which leaves 10^15 tokens below 2^53.
inline constexpr std::uint64_t highest_first_token = 8'000'000'000'000'000;

/// What `lockstepctl backup` writes.
struct Backup {
    std::uint32_t shards = 1;
    std::uint64_t highest_token = 0;
    Duration lease_max;
    std::int64_t taken_at_us = 0;  ///< since 1970, rounded down to a millisecond
};

/// An error continues "The file ...".
Result<Backup> parse_backup(std::string_view text);

/// Reads the answer to POST /cluster/members. An error continues "The answer ...".
Result<raft::Identity> parse_new_member(std::string_view text);

/// The member "error" of a refusal, or else the start of the text.
std::string error_in(std::string_view text);

}  // namespace lockstep::serve
