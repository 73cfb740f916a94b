#pragma once

#include "core/base/result.hpp"
#include "core/lock/order.hpp"
#include "core/node/config.hpp"
#include "core/raft/types.hpp"

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

/// What the node that took a call asks of a group's leader, and the frames between nodes. The
/// numbers of all enumerators are a part of the frames.
namespace lockstep::node {

struct Ask {
    enum class Kind : std::uint8_t {
        Order,
        RenewGrant,    ///< of `order.name` and `order.token`
        RenewSession,  ///< of `order.session`
        /// Does the acquire `order` still wait, or does it hold the lock? Renews the lease of a
        /// holder, and of a waiter with a private session.
        Await,
        Show,  ///< the lock `order.name`
        /// `limit` locks that begin with `order.name` and come after `after`. For a limit of zero,
        /// the reply's token is the last applied index.
        List,
        Position,  ///< the highest token so far
        Change,
        Join,  ///< adds a learner at `change.address`, with an id that the leader chooses
        Move,  ///< gives `change.server` a new address
        // The following travel in the extension of an ask.
        Revoke,  ///< the grant of `order.name` and `order.token`
        // These change nothing. They say whether the group would agree to a call for all groups.
        MayOpen,
        MayRenew,
        MayChange,
    };

    Kind kind = Kind::Order;
    std::uint64_t id = 0;  ///< new for each sending
    /// Only the leader of this term may act. So once a later leader has answered a copy, this one
    /// has either taken effect or never will.
    Term term{};
    lock::Order order{};
    raft::Change change{};
    std::string after{};
    std::uint32_t limit = 0;
    std::uint64_t room = 0;  ///< a reply may have so many bytes of locks

    /// For the renewal of a session: its caller stops using the locks that the reply lacks.
    bool takes_partial() const { return limit > 1; }
    bool changes_members() const { return kind >= Kind::Change && kind <= Kind::Move; }
};

struct LockView {
    struct Times {
        Duration held_for;  ///< at least, unless `exact`
        Duration left;
        bool exact = false;
        bool revoked = false;
        Duration at_least{};  ///< what is left of the minimum time
    };

    std::string name;
    std::string holder{};
    FencingToken token{};  ///< zero: nobody holds the lock
    Duration ttl{};
    std::uint64_t waiting = 0;
    std::vector<std::string> waiters{};
    std::optional<Times> times{};  ///< of the holder, in reads
    std::string value{};           ///< of the grant; travels only beside `times`
};

/// A leader that stops leading drops its open asks without a reply.
struct Reply {
    enum class Status : std::uint8_t {
        // The leader has not acted on this sending.
        Later,  ///< it no longer leads, is new, or hands leadership over
        Overloaded,
        Quiet,  ///< the cluster was restored, and grants nothing yet
        // The leader has acted on it.
        Done,  ///< a grant or an open session then has a full lease from this sending
        /// An earlier order with this key has the grant or session, or the grant went to a shared
        /// session. The lease is not full.
        Unrenewed,
        Queued,
        Taken,        ///< the lock is held
        Gone,         ///< the grant or wait has ended, or never existed
        SessionOver,  ///< the shared session has ended, or never existed
        LimitReached,
        Changing,      ///< see `change`
        AddressTaken,  ///< by `member`
        NoAddress,     ///< `member` has none, so a new member could not reach it
        TooLarge,      ///< the reply `needs` more room; with `session`, the lease was renewed
        NotYours,      ///< only for an order with an owner (ownership.hpp); nothing was done
    };

    std::uint64_t id = 0;
    Status status = Status::Later;
    SessionId session{};
    FencingToken token{};
    Duration ttl{};
    events::ChangeStatus change{};
    NodeId member{};
    std::vector<LockView> locks{};
    std::uint64_t needs = 0;
};

/// The wait of the acquire with this key has ended, with or without a grant.
struct Wake {
    std::uint64_t key = 0;
};

using Content = std::variant<raft::Message, Ask, Reply, Wake>;

struct Letter {
    NodeId peer;  ///< the receiver or the sender, whichever is not this node
    std::uint32_t group = 0;
    Content content;
};

/// A frame names its receiver too, because a new member may have the address of a removed one.
void encode(const Letter& letter, const Config& own, Writer& out);

/// Makes the frames of one node, as `encode` does. Writes their common beginning only once.
class FrameWriter {
public:
    explicit FrameWriter(const Config& own);
    Blob frame_of(const Letter& letter);
    /// The frame of a letter with this message, which then need not move into a Letter.
    Blob frame_of(const raft::Send& send, std::uint32_t group);

private:
    Writer out_;
    std::size_t common_ = 0;
};

/// Accepts any bytes. Refuses a frame of another version or cluster, or for another member.
Result<Letter> open_letter(std::span<const std::byte> bytes, const Config& own);
/// Like open_letter, but fills the caller's letter, because letters are large to move. Returns why
/// the frame is refused, or an empty text.
std::string read_letter(std::span<const std::byte> bytes, const Config& own, Letter& letter);

inline Blob blob_of(std::string_view text) {
    return Blob::copy_of(std::as_bytes(std::span(text)));
}

}  // namespace lockstep::node
