#pragma once

#include "core/base/overloaded.hpp"
#include "core/node/ask.hpp"
#include "core/raft/types.hpp"
#include "core/wire/messages.hpp"

#include <concepts>
#include <variant>

namespace lockstep::adversary {

/// The table of all that a server sends. Each row calls its check, or says why this kind promises
/// nothing. A kind without a row does not compile.
inline constexpr Overloaded sent_kinds{
    // Between replicas. RaftChecker has these checks.
    [](auto& checker, NodeId from, NodeId, const raft::VoteRequest& sent) {
        checker.check_candidacy(from, sent);
    },
    [](auto& checker, NodeId from, NodeId to, const raft::VoteReply& sent) {
        if (sent.granted) checker.check_vote(from, to, sent);  // a refusal binds nobody
    },
    [](auto& checker, NodeId from, NodeId, const raft::AppendRequest& sent) {
        checker.check_append(from, sent);
    },
    [](auto& checker, NodeId from, NodeId to, const raft::AppendReply& sent) {
        // A conflict only hints where the leader should try next.
        if (sent.success) checker.check_acknowledgement(from, to, sent.term, sent.index);
    },
    [](auto& checker, NodeId from, NodeId, const raft::SnapshotRequest& sent) {
        checker.check_snapshot(from, sent.snapshot);
    },
    [](auto& checker, NodeId from, NodeId to, const raft::SnapshotReply& sent) {
        checker.check_acknowledgement(from, to, sent.term, sent.index);
    },

    // From a lock server to a caller. The layer `server` has these checks.
    [](auto& layer, NodeId from, NodeId to, const wire::OpenReply& sent) {
        layer.check_opening(from, to, sent);
    },
    [](auto& layer, NodeId from, NodeId to, const wire::KeepAliveReply& sent) {
        layer.check_renewal(from, to, sent);
    },
    [](auto& layer, NodeId, NodeId to, const wire::RequestReply& sent) {
        layer.check_result(to, sent);
    },
    // A hint that may be stale. The request may still take effect.
    [](auto&, NodeId, NodeId, const wire::NotLeader&) {},
    // It refuses one copy. An earlier copy may still take effect.
    [](auto&, NodeId, NodeId, const wire::Busy&) {},

    // Between the servers of lockstepd, beside the messages of their replicas.
    // A question, which the leader decides.
    [](auto&, NodeId, NodeId, const node::Ask&) {},
    // Nobody relies on it until it has become an answer over HTTP, and HttpChecker checks each of
    // those. The confirmation behind it has been judged by its events.
    [](auto&, NodeId, NodeId, const node::Reply&) {},
    // It only makes the receiver ask again.
    [](auto&, NodeId, NodeId, const node::Wake&) {},
    // Cluster::send() passes it to its own row.
    [](auto&, NodeId, NodeId, const std::same_as<raft::Message> auto&) {},
};

template <class Checker, class... Kinds>
void check_sent(Checker& checker, NodeId from, NodeId to, const std::variant<Kinds...>& sent) {
    std::visit([&](const auto& kind) { sent_kinds(checker, from, to, kind); }, sent);
}

}  // namespace lockstep::adversary
