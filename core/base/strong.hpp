#pragma once

#include <compare>
#include <cstdint>

namespace lockstep {

/// A number with its own type. Numbers with different tags cannot be compared or converted, so
/// nobody can pass a term where an index is expected.
template <class Tag, class Rep>
struct Strong {
    using rep = Rep;
    Rep value{};

    constexpr Strong() = default;
    constexpr explicit Strong(Rep v) : value(v) {}
    constexpr auto operator<=>(const Strong&) const = default;
    // g++ needs two jumps for a comparison that goes through <=>.
    constexpr bool operator<(const Strong& o) const { return value < o.value; }
    constexpr bool operator<=(const Strong& o) const { return value <= o.value; }
    constexpr bool operator>(const Strong& o) const { return value > o.value; }
    constexpr bool operator>=(const Strong& o) const { return value >= o.value; }
    constexpr Strong next() const { return Strong(static_cast<Rep>(value + 1)); }
    constexpr Strong prev() const { return Strong(static_cast<Rep>(value - 1)); }
    /// False for zero, which means "none" in all these types.
    constexpr explicit operator bool() const { return value != 0; }
};

/// A Raft term. Zero means that there was no election yet.
using Term = Strong<struct TermTag, std::uint64_t>;
/// A position in the replicated log. The first entry has index 1.
using LogIndex = Strong<struct LogIndexTag, std::uint64_t>;
/// The address of a process: a server, a client or a resource. Counted from 1.
using NodeId = Strong<struct NodeIdTag, std::uint32_t>;
/// Identifies a client's session. The id is the log index of the entry that opened the session.
using SessionId = Strong<struct SessionIdTag, std::uint64_t>;
/// The number that a client gives to a request within its session. Counted from 1.
using RequestSeq = Strong<struct RequestSeqTag, std::uint64_t>;
/// Identifies a grant. The token is the log index of the entry that made the grant, so each grant
/// of a lock has a higher token than the grant before.
using FencingToken = Strong<struct FencingTokenTag, std::uint64_t>;
/// Numbers the writes that a replica requests from its disk. Starts at 1 after each restart.
using PersistId = Strong<struct PersistIdTag, std::uint64_t>;
/// The number of a lock, counted from 1. Only input and output use the names of locks.
using LockId = Strong<struct LockIdTag, std::uint32_t>;
/// A number that a client chooses for each session that it opens. The service uses it to recognise
/// a repeated Open request.
using Nonce = Strong<struct NonceTag, std::uint64_t>;
/// Numbers the keep-alive and open messages of one client, across all its sessions. A repeated
/// message gets a new number.
using SendingNo = Strong<struct SendingNoTag, std::uint64_t>;

}  // namespace lockstep
