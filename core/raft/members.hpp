#pragma once

#include "core/base/blob.hpp"
#include "core/events/member_events.hpp"

#include <optional>
#include <span>
#include <string>
#include <vector>

namespace lockstep::raft {

struct Member {
    NodeId id;
    bool votes = true;      ///< false for a learner, which only receives the log
    std::string address{};  ///< for the driver; Raft does not read it
    bool operator==(const Member&) const = default;
};

/// Who belongs to a group. Entries and snapshots contain all of it, never a difference.
struct Membership {
    /// One place of MemberSet is kept for a candidate that is no voter.
    static constexpr std::size_t most = 63;

    LogIndex since;               ///< the entry that contains it; zero for the first members
    std::vector<Member> members;  ///< in ascending order of ids
    /// Ids of removed servers, in ascending order. They never return: a server that came back
    /// without its log could vote twice in one term.
    std::vector<NodeId> retired{};

    static Membership of_voters(std::span<const NodeId> ids);
    /// Returns nullptr if the server is no member.
    const Member* find(NodeId id) const;
    bool votes(NodeId id) const;
    std::vector<NodeId> voters() const;
    events::MembersChanged event() const;
    bool operator==(const Membership&) const = default;
};

Blob encode(const Membership& membership);
/// Accepts any bytes. Returns std::nullopt unless they are a group with at least one voter.
std::optional<Membership> decode_members(const Blob& bytes);
/// Readable form for output: `n1,n2,(n4)`, with learners in brackets.
std::string to_string(const Membership& membership);

struct Change {
    events::ChangeKind kind = events::ChangeKind::AddLearner;
    NodeId server;
    std::string address{};  ///< of a new learner; for a member, AddLearner changes only this
    /// The newest Membership::since that the caller has seen committed. A leader with older members
    /// has been deposed without knowing it, and must not give a final answer.
    LogIndex after{};
};

/// Returns Done if `now` already is as `change` demands, and a final refusal if it never can be.
/// Otherwise returns Begun, and applies the change to `now`. The change must not be a transfer.
events::ChangeStatus apply(const Change& change, Membership& now);

}  // namespace lockstep::raft
