#pragma once

#include "core/base/codec.hpp"

#include <cstdint>
#include <string>

namespace lockstep::raft {

/// The version of log files, snapshots, entries and messages between servers. Raise it when one of
/// these encodings changes.
inline constexpr std::uint32_t format_version = 1;

/// Says whose log a file is, and who has sent a message. It never changes for a replica.
struct Identity {
    std::uint64_t cluster = 0;  ///< drawn when the cluster is created
    NodeId member;
    std::uint32_t group = 0;   ///< below `groups`
    std::uint32_t groups = 1;  ///< decides which locks belong to the group
    bool operator==(const Identity&) const = default;
};

/// Writes the version and then the identity. Every later version must also begin with its number.
void encode(const Identity& identity, Writer& out);

/// For a caller that has read the version already. Accepts any cluster and group.
Identity read_identity_after_version(Reader& in);

/// Reads what `encode` wrote. Returns why `own` must refuse what follows, as the end of a sentence,
/// or an empty text. Does not compare the members.
std::string read_identity(Reader& in, const Identity& own, Identity& found);

}  // namespace lockstep::raft
