#pragma once

#include "core/node/ask.hpp"
#include "core/node/node.hpp"

#include <cstdint>
#include <string>
#include <utility>

/// Frames written by hand, for orders of events that a cluster rarely produces.
namespace lockstep::test::frames {

inline std::string deliver(node::Node& node, std::uint32_t sender, node::Content content,
                           node::Now now, node::Effects& effects) {
    node::Config theirs = node.config();
    theirs.self = NodeId(sender);
    Writer frame;
    node::encode({node.config().self, 0, std::move(content)}, theirs, frame);
    return node.on_frame(frame.bytes(), now, effects);
}

/// Three voters, of which the first has this address.
inline raft::Membership members_with(const std::string& address, LogIndex since = {}) {
    return {since,
            {{NodeId(1), true, address}, {NodeId(2), true, "b:1"}, {NodeId(3), true, "c:1"}}};
}

/// The first entry after a snapshot of term 1, which the leader has not committed.
inline raft::AppendRequest first_append(raft::Entry entry) {
    return {entry.term, entry.index.prev(), Term(1), entry.index.prev(), 1, {std::move(entry)}};
}

/// The leader of each term puts its members at index 2.
inline raft::AppendRequest append_members(Term term, const std::string& address) {
    const LogIndex index(2);
    return first_append(
        {index, term, encode(members_with(address, index)), raft::EntryKind::Members});
}

}  // namespace lockstep::test::frames
