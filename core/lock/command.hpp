#pragma once

#include "core/base/blob.hpp"
#include "core/base/codec.hpp"
#include "core/wire/messages.hpp"

#include <optional>
#include <span>
#include <string>
#include <variant>
#include <vector>

/// The commands in the entries of the log. The lock table applies them.
namespace lockstep::lock {

/// Opens a session for `client`. The index of this entry becomes the session's id. `ttl` is the TTL
/// that the server granted.
struct Open {
    Nonce nonce;
    Duration ttl;
    NodeId client;
    Duration hold_max{};  ///< for all grants of this session; zero: no limit
};

// These client requests go into the log unchanged.
using wire::Acquire;
using wire::Cancel;
using wire::Close;
using wire::Release;

// The leader of `term` proposes Expire, EndHold, EndDelay and Checkpoint when one of its timers is
// due. They have no effect in an entry of another term: only the leader that ran the timer may end
// something, and only while it leads.

/// The session's lease expired. Nobody gets the session's locks for `delay`. Zero means no delay.
struct Expire {
    SessionId session;
    Term term;
    Duration delay{};
};
/// The grant with this token has reached the time limit for holds (hold_max).
struct EndHold {
    LockId lock;
    FencingToken token;
    Term term;
};
/// The lock's delay is over. The delay began when the grant with this token expired.
struct EndDelay {
    LockId lock;
    FencingToken token;
    Term term;
};

/// The time that was left of a session's lease when the checkpoint was proposed, on the leader's
/// clock.
struct Remaining {
    SessionId session;
    Duration left;
};
/// The remaining time of the leases, as the leader of `term` measured it. The next leader continues
/// from these values and does not give the full TTL. Nothing changes for a session that is not
/// listed. The list is in ascending order of sessions.
struct Checkpoint {
    Term term;
    std::vector<Remaining> leases;
};
/// The session was renewed after its checkpoint, so the checkpoint is no longer valid. This command
/// has an effect in an entry of any term, because it can only extend a lease.
struct ClearCheckpoint {
    SessionId session;
};

/// A request that exceeds one of these limits is refused. The state of the table depends on them,
/// so they change only through the log (Configure).
struct Limits {
    std::uint64_t sessions = 10'000;
    std::uint64_t locks_per_session = 1'000;     ///< locks that the session holds or waits for
    std::uint64_t requests_per_session = 1'000;  ///< acquires of one session that are remembered
    std::uint64_t waiters = 10'000;              ///< of one lock
    std::uint64_t ended_nonces = 32;             ///< remembered for each client
    std::uint64_t idle_clients = 1'000;          ///< clients without a session that are remembered
};

/// These limits apply to all later entries. Each leader begins its term with this entry. Lower
/// limits take nothing away that a session already has.
struct Configure {
    Limits limits;
};
/// An entry of its own kind, which no Command decodes from.
Blob encode_settings(const Configure& settings);
std::optional<Configure> decode_settings(std::span<const std::byte> bytes);
/// For such entries and for snapshots.
void encode_limits(const Limits& limits, Writer& out);
Limits decode_limits(Reader& in);

using Command = std::variant<Open, Close, Acquire, Cancel, Release, Expire, EndHold, EndDelay,
                             Checkpoint, ClearCheckpoint>;

/// Call it once for each entry, when the entry is proposed. The log, the messages and the disk
/// share the bytes.
Blob encode(const Command& command);
/// The same, but reuses the memory of `scratch`.
Blob encode(const Command& command, Writer& scratch);

/// Accepts any bytes. Returns false if they are not a command.
bool decode(std::span<const std::byte> bytes, Command& command);

/// Readable form for output: `expire session=12 term=4 delay=0ms`.
std::string to_string(const Command& command);

}  // namespace lockstep::lock
