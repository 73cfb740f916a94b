#pragma once

#include "core/base/codec.hpp"
#include "core/raft/types.hpp"

#include <string>

namespace lockstep::raft {

/// Encodes a message between replicas. Each message has exactly one encoding: if `decode` accepts
/// some bytes, `encode` returns the same bytes.
///
/// The indices of the entries in an AppendRequest are not sent, because the entries follow
/// `prev_index` without a gap.
void encode(const Message& message, Writer& out);

/// Reads one message and leaves the bytes after it unread. Accepts any bytes. Returns false if they
/// are not a message: then `message` is unspecified.
bool decode(Reader& in, Message& message);

/// Readable form for output: `append term=3 prev=7/2 commit=6 round=9 entries=8/3,9/3`.
std::string to_string(const Message& message);

/// Encodes the entries of a message or of a record in the log file: first their number, then the
/// term, kind and command of each. The entries must follow `prev` without a gap.
void encode_entries(std::span<const Entry> entries, LogIndex prev, Writer& out);
void decode_entries(Reader& in, LogIndex prev, std::vector<Entry>& entries);

/// Reads the entries without copying their commands. Calls `take(index, term, command)` for each.
/// The commands are parts of the bytes that `in` reads. `take` may have a fourth parameter for the
/// kind.
void scan_entries(Reader& in, LogIndex prev, auto&& take) {
    const std::size_t count = in.count();
    if (count > UINT64_MAX - prev.value) in.fail();
    for (std::size_t i = 0; i < count && !in.failed(); ++i) {
        prev = prev.next();
        const auto term = in.id<Term>();
        const auto kind = in.enumerator<EntryKind>(2);
        const std::span<const std::byte> command = in.raw(in.varint());
        if constexpr (requires { take(prev, term, command, kind); })
            take(prev, term, command, kind);
        else
            take(prev, term, command);
    }
}
void encode_snapshot(const Snapshot& snapshot, Writer& out);
/// What encode_snapshot() writes around the bytes of the state.
void encode_before_state(const Snapshot& snapshot, Writer& out);
void encode_after_state(const Snapshot& snapshot, Writer& out);
Snapshot decode_snapshot(Reader& in);

/// False if no leader can have written the members of this entry or snapshot.
bool has_valid_members(const Entry& entry);
bool has_valid_members(const Snapshot& snapshot);

}  // namespace lockstep::raft
