#pragma once

#include "core/base/result.hpp"
#include "core/raft/identity.hpp"

#include <cstdint>
#include <string>
#include <string_view>

/// The file that says whose data a folder holds. Each log repeats these numbers under a checksum.
///
///     lockstep-data 2
///     cluster 5f0c9a1e77b2d403
///     member 2
///     shards 1
namespace lockstep::serve {

/// From a start until a clean stop, the newest records of a log may be only in its tail. Releases
/// up to 0.10.0 would overlook them, so the folder has a version that they refuse.
inline constexpr std::uint32_t open_folder_version = 3;
inline constexpr std::uint32_t closed_folder_version = 2;

std::string identity_text(const raft::Identity& identity,
                          std::uint32_t version = closed_folder_version);

/// Accepts any bytes. Returns the identity of group 0. An error continues "The file ...".
Result<raft::Identity> parse_identity(std::string_view text);

}  // namespace lockstep::serve
