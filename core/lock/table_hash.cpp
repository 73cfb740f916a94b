#include "core/base/hash.hpp"
#include "core/lock/table.hpp"

/// The state's hash is built from the sum of the hashes of its parts. So a change needs only the
/// hashes of the parts that changed. A sum ignores the order of the parts. Where the order matters,
/// a part contains its position: a waiter contains the index of the entry that queued it.
namespace lockstep::lock {
namespace {

/// Hashed with each part, so that parts of different kinds have different hashes.
enum PartKind : std::uint64_t {
    SessionPart = 1,
    KeptPart,
    LockPart,
    WaiterPart,
    EndedPart,
    LimitsPart
};

}  // namespace

std::uint64_t Table::state_hash() const {
    return hash_words(applied_.value, sum_ + callers_.hash());
}

std::uint64_t Table::hash_of(SessionId id, const Session& session) {
    return hash_words(SessionPart, id.value, session.client.value, session.nonce.value,
                      session.ttl.ns, session.hold_max.ns, session.mark.value,
                      session.checkpoint.has_value(), session.checkpoint.value_or(Duration()).ns);
}

std::uint64_t Table::hash_of(SessionId id, RequestSeq seq, const Kept& kept) {
    const std::uint64_t small =
        std::uint64_t{kept.lock.value} << 32 | static_cast<std::uint64_t>(kept.operation) << 16 |
        static_cast<std::uint64_t>(kept.status) << 8 | std::uint64_t{kept.cancel_seen};
    return hash_words(KeptPart, id.value, seq.value, small, kept.token.value, kept.other_seq.value);
}

std::uint64_t Table::hash_of(LockId id, const Lock& lock) {
    return hash_words(LockPart, id.value, lock.holder.value, lock.seq.value, lock.token.value,
                      lock.delay.ns) +
           lock.name.hash() * id.value;
}

std::uint64_t Table::hash_of(LockId id, const Waiter& waiter) {
    return hash_words(WaiterPart, id.value, waiter.session.value, waiter.seq.value,
                      waiter.since.value);
}

std::uint64_t Table::hash_of(const Limits& limits) {
    return hash_words(LimitsPart, limits.sessions, limits.locks_per_session,
                      limits.requests_per_session, limits.waiters, limits.ended_nonces,
                      limits.idle_clients);
}

std::uint64_t Table::hash_of(NodeId client, const Ended& ended) {
    return hash_words(EndedPart, client.value, ended.nonce.value, ended.at.value);
}

}  // namespace lockstep::lock
