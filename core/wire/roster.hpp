#pragma once

#include "core/base/blob.hpp"
#include "core/base/strong.hpp"

#include <optional>
#include <vector>

namespace lockstep::wire {

/// The servers that clients should ask. Replies carry it encoded, so that all share one copy.
struct Roster {
    LogIndex since;  ///< the committed entry that named these voters; a higher one is newer
    std::vector<NodeId> servers;
};

Blob encode(const Roster& roster);
/// Accepts any bytes. Returns std::nullopt unless they name at least one server.
std::optional<Roster> decode_roster(const Blob& bytes);

}  // namespace lockstep::wire
