#pragma once

#include "core/base/codec.hpp"
#include "core/raft/identity.hpp"
#include "core/raft/types.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

/// The format of a replica's log file.
///
/// The file is a sequence of records: `magic u32 | length u32 | checksum u64 | type u8 | payload`.
/// The checksum covers length, type and payload. Each Persist becomes one record and one write, so
/// a crash leaves all of it or none.
///
///   Head     The first record: the format's version, whose log this is, and a salt for the
///            checksums of all other records. Without the salt, a client could choose a lock name
///            that looks like a record, and so make recovery refuse a file after a torn write.
///   Changes  Appended to the file. Contains the number of bytes of the file that were durable at
///            that time, and any changes: vote and term, truncation, entries.
///   Base     Vote, term and snapshot. Only at the start of a file, or after its Head.
///   Seal     The end of a rewritten file. It is written before the file is renamed into place.
///
/// A file without a Head has no version. Version 0.1.0 wrote such files in an earlier layout, which
/// recover() still reads. Today's Changes records for such a file have a type of their own, so they
/// may follow the earlier ones. The commands and the snapshot's state come back as they were
/// stored: lock::decode, lock::Table::decode and server::Server read those of 0.1.0.
///
/// After a power loss, any sector that was not synced may be missing. So valid records may follow a
/// damaged record. The replica has sent no message that relied on data without a sync, so it
/// truncates the file at the damaged record. Exception: a later valid record says that the damaged
/// part was durable. Then the disk has lost durable data. The replica must not start, because it
/// may have sent a vote or an acknowledgement that relied on this data.
///
/// An append must not destroy the synced records in the file's last block. core/raft/log_end.hpp
/// says how LogFile keeps them safe.
///
/// If the data of the last sync is damaged, the replica cannot know that it was durable, and
/// truncates the file. A snapshot cannot be lost in this way, because a rewritten file without its
/// Seal is refused. So is a file that does not begin like a log.
namespace lockstep::raft::wal {

struct Head {
    Identity identity;
    std::uint64_t salt = 0;  ///< draw a new one for each file
};

/// The content of a log file. An empty file belongs to a new replica.
struct Recovery {
    Stored stored;
    std::uint64_t valid_bytes = 0;  ///< length of the valid records at the start
    bool torn = false;              ///< truncate to `valid_bytes`, and sync, before appending
    bool refused = false;           ///< a crash cannot have caused the damage at `valid_bytes`
    std::string_view reason = {};   ///< why the file is refused
    Head head = {};
    std::string foreign = {};  ///< if it is refused because of its Head: the reason in full
};

/// Encodes the record for a Persist without `rewrite`. `durable_bytes` is the number of bytes of
/// the file that are known to be durable.
void encode_append(const Persist& persist, Writer& out, std::uint64_t durable_bytes = 0);
/// The same for a file with a Head.
void encode_append(const Persist& persist, Writer& out, std::uint64_t durable_bytes,
                   std::uint64_t salt);

/// Encodes the whole file for a Persist with `rewrite`.
void encode_file(const Head& head, const HardState& hard, const Snapshot& snapshot,
                 std::span<const Entry> entries, Writer& out);
/// The same without a Head. recover_own() refuses such a file.
void encode_file(const HardState& hard, const Snapshot& snapshot, std::span<const Entry> entries,
                 Writer& out);

/// A whole file in three parts, so that a large state is not copied.
struct FileParts {
    Writer before;
    Blob state;
    Writer after;
};
/// In a row, the parts are what encode_file() writes.
FileParts encode_parts(const Head& head, const Persist& rewrite);

/// Reads a log file. Accepts any bytes.
Recovery recover(std::span<const std::byte> file);
/// The same for a file that was created whole, with encode_file. No crash can empty such a file or
/// tear its first record, so both are refused. Drivers should create their file in this way.
Recovery recover_created(std::span<const std::byte> file);
/// Like recover_created, but also refuses a file of another cluster, group or member.
Recovery recover_own(std::span<const std::byte> file, const Identity& own);

/// The checksum of the file's first record, if that is intact. A Head's checksum covers the salt,
/// so it tells the file from those that it has replaced.
std::optional<std::uint64_t> first_checksum(std::span<const std::byte> file);

/// What a replica may have promised to others: its vote, and how far its log goes.
struct Promises {
    HardState hard;
    LogIndex last_index;
    Term last_term;
    bool refused = false;  ///< as in Recovery; the other fields are then zero
};

/// Reads a log file like `recover`, but copies no entries. This makes it cheap enough to check a
/// running replica's file again and again.
Promises promises(std::span<const std::byte> file);

}  // namespace lockstep::raft::wal
