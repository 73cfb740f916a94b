#pragma once

#include "core/base/result.hpp"
#include "core/raft/identity.hpp"

#include <string>
#include <string_view>

/// The file that says whose data a folder holds. Each log repeats these numbers under a checksum.
///
///     lockstep-data 1
///     cluster 5f0c9a1e77b2d403
///     member 2
///     shards 1
namespace lockstep::serve {

std::string identity_text(const raft::Identity& identity);

/// Accepts any bytes. Returns the identity of group 0. An error continues "The file ...".
Result<raft::Identity> parse_identity(std::string_view text);

}  // namespace lockstep::serve
