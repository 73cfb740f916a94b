#pragma once

#include "core/base/result.hpp"
#include "core/raft/identity.hpp"
#include "core/raft/types.hpp"

#include <span>
#include <string>

namespace lockstep::server {

/// A message between servers, as it travels. Each frame names its version, cluster, sender and
/// group, so a connection needs no state.
struct Frame {
    raft::Identity from;
    raft::Message message;
};

void encode(const Frame& frame, Writer& out);

/// Accepts any bytes. Refuses a frame of an unknown version, of another cluster or group, and one
/// that claims to come from `own` itself.
Result<Frame> open_frame(std::span<const std::byte> bytes, const raft::Identity& own);

}  // namespace lockstep::server
