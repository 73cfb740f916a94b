#include "core/raft/wal.hpp"

#include "core/base/assert.hpp"
#include "core/base/format.hpp"
#include "core/base/hash.hpp"
#include "core/raft/codec.hpp"

#include <algorithm>
#include <cstring>
#include <optional>
#include <utility>

namespace lockstep::raft::wal {
namespace {

enum class Type : std::uint8_t { Changes = 1, Base = 2, Seal = 3, Head = 4, MarkedChanges = 5 };

/// Of Changes and Base records. Version 0.1.0 wrote no kind of entries, and no members.
enum class Layout : std::uint8_t { First, Format1 };

bool has_changes(Type type) {
    return type == Type::Changes || type == Type::MarkedChanges;
}

// All four bytes differ, so two matches in a file cannot overlap.
constexpr std::uint32_t magic = 0x7061f54c;
constexpr std::size_t header_size = 4 + 4 + 8 + 1;
constexpr std::string_view no_first_record =
    "the first record is damaged, or this is not a log file";

std::uint64_t checksum_seed(std::uint64_t length, Type type, std::uint64_t salt) {
    return hash_words(length, static_cast<std::uint64_t>(type)) ^ salt;
}

std::uint64_t checksum(std::uint32_t length, Type type, std::span<const std::byte> payload,
                       std::uint64_t salt) {
    return hash_bytes(payload, checksum_seed(length, type, salt));
}

/// Appends a record. `put_payload` writes the payload directly into `out`, and the header is
/// completed afterwards. So no second buffer is needed.
void put_record(Type type, std::uint64_t salt, Writer& out, auto&& put_payload) {
    const std::size_t start = out.size();
    out.u64(magic);  // and room for the length
    out.u64(0);
    out.u8(static_cast<std::uint8_t>(type));
    put_payload();
    const auto payload = out.bytes().subspan(start + header_size);
    LOCKSTEP_ASSERT(payload.size() <= UINT32_MAX, "payload of {} bytes", payload.size());
    const auto length = static_cast<std::uint32_t>(payload.size());
    out.u32_at(start + 4, length);
    out.u64_at(start + 8, checksum(length, type, payload, salt));
}

void put_hard(const HardState& hard, Writer& out) {
    out.id(hard.term);
    out.id(hard.vote);
}

HardState get_hard(Reader& in) {
    HardState hard;
    hard.term = in.id<Term>();
    hard.vote = in.id<NodeId>();
    return hard;
}

void put_changes(const HardState* hard, LogIndex truncate_from, std::span<const Entry> entries,
                 std::uint64_t durable_bytes, std::uint64_t salt, Writer& out) {
    put_record(salt == 0 ? Type::MarkedChanges : Type::Changes, salt, out, [&] {
        out.u64(durable_bytes);
        out.boolean(hard != nullptr);
        if (hard != nullptr) put_hard(*hard, out);
        out.id(truncate_from);
        const LogIndex first = entries.empty() ? LogIndex(1) : entries.front().index;
        out.id(first.prev());
        encode_entries(entries, first.prev(), out);
    });
}

void put_head(const Head& head, Writer& out) {
    put_record(Type::Head, 0, out, [&] {
        encode(head.identity, out);
        out.u64(head.salt);
    });
}

void put_after_base(const Snapshot& snapshot, std::span<const Entry> entries, std::uint64_t salt,
                    Writer& out) {
    if (!entries.empty()) put_changes(nullptr, LogIndex(), entries, 0, salt, out);
    put_record(Type::Seal, salt, out,
               [&] { out.id(entries.empty() ? snapshot.index : entries.back().index); });
}

void put_state(const HardState& hard, const Snapshot& snapshot, std::span<const Entry> entries,
               std::uint64_t salt, Writer& out) {
    put_record(Type::Base, salt, out, [&] {
        put_hard(hard, out);
        encode_snapshot(snapshot, out);
    });
    put_after_base(snapshot, entries, salt, out);
}

struct Record {
    Type type;
    std::span<const std::byte> payload;
    std::size_t size;
};

/// Returns the record at the start of `bytes`, or std::nullopt if there is no valid record.
std::optional<Record> record_at(std::span<const std::byte> bytes, std::uint64_t salt = 0) {
    Reader in(bytes);
    if (in.u32() != magic) return std::nullopt;
    const auto length = in.u32();
    const auto sum = in.u64();
    const auto type = static_cast<Type>(in.u8());
    const auto payload = in.raw(length);
    if (in.failed() || sum != checksum(length, type, payload, salt)) return std::nullopt;
    return Record{type, payload, header_size + length};
}

/// Returns how many bytes of the file were durable, according to the valid records in `bytes`. A
/// record may start at any position. Each Changes record says how many bytes were durable when it
/// was written, and the highest number counts.
std::uint64_t durable_according_to(std::span<const std::byte> bytes, std::uint64_t salt) {
    const auto first = static_cast<std::byte>(magic & 0xff);
    std::uint64_t durable = 0;
    while (bytes.size() >= header_size) {
        const auto it = std::ranges::find(bytes, first);
        bytes = bytes.subspan(static_cast<std::size_t>(it - bytes.begin()));
        if (const auto record = record_at(bytes, salt)) {
            // Base and Seal were durable before the file was renamed into place.
            if (!has_changes(record->type)) return UINT64_MAX;
            durable = std::max(durable, Reader(record->payload).u64());
        }
        if (!bytes.empty()) bytes = bytes.subspan(1);
    }
    return durable;
}

Snapshot get_first_snapshot(Reader& in) {
    return {in.id<LogIndex>(), in.id<Term>(), in.u64(), in.u64(), in.blob()};
}

void scan_first_entries(Reader& in, LogIndex prev, const auto& take) {
    const std::size_t count = in.count();
    if (count > UINT64_MAX - prev.value) in.fail();
    for (std::size_t i = 0; i < count && !in.failed(); ++i) {
        prev = prev.next();
        const auto term = in.id<Term>();
        take(prev, term, in.raw(in.varint()), EntryKind::Command);
    }
}

/// Builds the stored state from the records. Refuses records that this program cannot have written.
/// Copies the entries only in `finish`, because later records may replace them.
class Assembler {
public:
    explicit Assembler(Layout layout = Layout::Format1) : layout_(layout) {}

    /// Returns what is wrong with the record, or an empty text.
    std::string_view take(const Record& record) {
        Reader in(record.payload);
        std::string_view wrong = "unknown record type";
        switch (record.type) {
            case Type::Head:
                return take_head(in);
            case Type::Changes:
                wrong = take_changes(in, layout_);
                break;
            case Type::MarkedChanges:
                wrong = take_changes(in, Layout::Format1);
                break;
            case Type::Base:
                wrong = take_base(in);
                break;
            case Type::Seal:
                wrong = take_seal(in);
                break;
        }
        if (wrong.empty() && !in.done()) wrong = "malformed record";
        at_start_ = false;
        return wrong;
    }
    bool sealed() const { return !open_; }
    const Head& head() const { return head_; }
    /// True if an entry was read in the first layout.
    bool has_first_entries() const { return has_first_entries_; }

    Stored finish() {
        stored_.entries.reserve(entries_.size());
        for (const auto& [index, term, command, kind] : entries_)
            stored_.entries.push_back(Entry{index, term, Blob::copy_of(command), kind});
        return std::move(stored_);
    }

    const HardState& hard() const { return stored_.hard; }
    LogIndex last_index() const {
        return entries_.empty() ? stored_.snapshot.index : entries_.back().index;
    }
    Term last_term() const {
        return entries_.empty() ? stored_.snapshot.term : entries_.back().term;
    }

private:
    struct ReadEntry {
        LogIndex index;
        Term term;
        std::span<const std::byte> command;  ///< a part of the file
        EntryKind kind;
    };

    std::string_view take_head(Reader& in) {
        if (!at_start_ || open_) return "Head record is not at the start of the file";
        if (in.u32() != format_version) return "the file has an unknown format version";
        head_.identity = read_identity_after_version(in);
        head_.salt = in.u64();
        open_ = true;
        return in.done() ? "" : "malformed record";
    }

    std::string_view take_base(Reader& in) {
        if (!at_start_) return "Base record is not at the start of the file";
        stored_.hard = get_hard(in);
        stored_.snapshot = layout_ == Layout::First ? get_first_snapshot(in) : decode_snapshot(in);
        open_ = true;
        if (stored_.snapshot.term > stored_.hard.term)
            return "snapshot has a later term than the replica";
        if (!has_valid_members(stored_.snapshot)) return "snapshot has invalid members";
        return {};
    }

    std::string_view take_seal(Reader& in) {
        if (!open_) return "Seal record without a Base record";
        if (in.id<LogIndex>() != last_index()) return "Seal record does not match the last entry";
        open_ = false;
        return {};
    }

    std::string_view take_changes(Reader& in, Layout layout) {
        (void)in.u64();  // the durable bytes: needed only after a damaged record
        if (in.boolean()) {
            const HardState hard = get_hard(in);
            if (hard.term < stored_.hard.term) return "term is lower than before";
            if (hard.term == stored_.hard.term && stored_.hard.vote &&
                hard.vote != stored_.hard.vote)
                return "vote changes within a term";
            stored_.hard = hard;
        }
        if (const auto from = in.id<LogIndex>()) {
            if (from <= stored_.snapshot.index || from > last_index())
                return "truncation outside the log";
            entries_.resize(from.value - stored_.snapshot.index.value - 1);
        }
        const auto prev = in.id<LogIndex>();
        std::string_view wrong;
        const auto take_entry = [&](LogIndex index, Term term, std::span<const std::byte> command,
                                    EntryKind kind) {
            if (!wrong.empty()) return;
            if (layout == Layout::First) has_first_entries_ = true;
            if (index != last_index().next())
                wrong = "gap in the entries";
            else if (term < last_term() || term > stored_.hard.term)
                wrong = "term of an entry is out of range";
            else if (kind != EntryKind::Command &&
                     !has_valid_members(Entry{index, term, Blob::copy_of(command), kind}))
                wrong = "entry has invalid members";
            else
                entries_.push_back({index, term, command, kind});
        };
        if (layout == Layout::First)
            scan_first_entries(in, prev, take_entry);
        else
            scan_entries(in, prev, take_entry);
        return in.failed() ? std::string_view() : wrong;
    }

    Layout layout_;
    bool has_first_entries_ = false;
    std::vector<ReadEntry> entries_;
    Stored stored_;  ///< without its entries until `finish`
    Head head_;
    bool at_start_ = true;  ///< nothing but a Head was read
    bool open_ = false;     ///< a Head or Base was read, but not yet the Seal
};

/// True if the bytes can be what a crash left of the first append to an empty file.
bool begins_like_append(std::span<const std::byte> file) {
    for (std::size_t i = 0; i < std::min(file.size(), sizeof(magic)); ++i)
        if (file[i] != static_cast<std::byte>(magic >> (8 * i))) return false;
    return file.size() < header_size || has_changes(static_cast<Type>(file[header_size - 1]));
}

/// Passes the records to `assembler`. Returns everything but the stored state.
Recovery read_records(std::span<const std::byte> file, Assembler& assembler) {
    Recovery recovery;
    const auto refuse = [&](std::string_view reason) {
        recovery.refused = true;
        recovery.reason = reason;
    };
    auto rest = file;
    while (!rest.empty()) {
        const auto record = record_at(rest, assembler.head().salt);
        if (!record) {
            recovery.torn = true;
            break;
        }
        if (const auto wrong = assembler.take(*record); !wrong.empty()) {
            refuse(wrong);
            return recovery;
        }
        rest = rest.subspan(record->size);
        recovery.valid_bytes += record->size;
    }
    recovery.head = assembler.head();
    if (recovery.valid_bytes == 0 && !begins_like_append(file)) refuse(no_first_record);
    if (!assembler.sealed()) refuse("rewritten file is incomplete: no Seal record");
    if (recovery.torn &&
        durable_according_to(rest.subspan(1), recovery.head.salt) > recovery.valid_bytes)
        refuse("damaged record in a durable part of the file");
    if (recovery.refused) recovery.torn = false;
    return recovery;
}

/// The same for any layout. Only a Head names it, so both are tried for a file without one. No
/// version wrote unmarked records in both layouts to one file, because neither read the other's.
Recovery read(std::span<const std::byte> file, Assembler& assembler) {
    Recovery recovery = read_records(file, assembler);
    if (file.size() < header_size || static_cast<Type>(file[header_size - 1]) == Type::Head)
        return recovery;
    Assembler first(Layout::First);
    Recovery as_first = read_records(file, first);
    if (!recovery.refused && !as_first.refused && first.has_first_entries())
        return {{}, 0, false, true, "the file can be read as written by 0.1.0 and by 0.2.0"};
    if (!recovery.refused || as_first.valid_bytes <= recovery.valid_bytes) return recovery;
    assembler = std::move(first);
    return as_first;
}

}  // namespace

void encode_append(const Persist& persist, Writer& out, std::uint64_t durable_bytes) {
    encode_append(persist, out, durable_bytes, 0);
}

void encode_append(const Persist& persist, Writer& out, std::uint64_t durable_bytes,
                   std::uint64_t salt) {
    LOCKSTEP_ASSERT(!persist.rewrite, "id={}", persist.id.value);
    put_changes(persist.has_hard ? &persist.hard : nullptr, persist.truncate_from, persist.entries,
                durable_bytes, salt, out);
}

void encode_file(const HardState& hard, const Snapshot& snapshot, std::span<const Entry> entries,
                 Writer& out) {
    put_state(hard, snapshot, entries, 0, out);
}

void encode_file(const Head& head, const HardState& hard, const Snapshot& snapshot,
                 std::span<const Entry> entries, Writer& out) {
    put_head(head, out);
    put_state(hard, snapshot, entries, head.salt, out);
}

FileParts encode_parts(const Head& head, const Persist& rewrite) {
    FileParts parts{{}, rewrite.snapshot.state, {}};
    put_head(head, parts.before);
    const std::size_t base = parts.before.size();
    put_record(Type::Base, head.salt, parts.before, [&] {
        put_hard(rewrite.hard, parts.before);
        encode_before_state(rewrite.snapshot, parts.before);
    });
    encode_after_state(rewrite.snapshot, parts.after);
    // The record goes on in the other two parts, so its header needs another length and checksum.
    const auto start = parts.before.bytes().subspan(base + header_size);
    const std::size_t length = start.size() + parts.state.size() + parts.after.size();
    LOCKSTEP_ASSERT(length <= UINT32_MAX, "payload of {} bytes", length);
    parts.before.u32_at(base + 4, static_cast<std::uint32_t>(length));
    parts.before.u64_at(base + 8, hash_joined({start, parts.state.bytes(), parts.after.bytes()},
                                              checksum_seed(length, Type::Base, head.salt)));
    put_after_base(rewrite.snapshot, rewrite.entries, head.salt, parts.after);
    return parts;
}

Recovery recover(std::span<const std::byte> file) {
    Assembler assembler;
    Recovery recovery = read(file, assembler);
    if (!recovery.refused) recovery.stored = assembler.finish();
    return recovery;
}

Recovery recover_created(std::span<const std::byte> file) {
    if (!record_at(file)) return {{}, 0, false, true, no_first_record};
    return recover(file);
}

Recovery recover_own(std::span<const std::byte> file, const Identity& own) {
    const auto first = record_at(file);
    if (!first) return recover_created(file);
    Reader in(first->payload);
    Identity found;
    std::string wrong =
        first->type == Type::Head ? read_identity(in, own, found) : "does not say whose log it is";
    if (wrong.empty() && found.member != own.member)
        wrong = fmt::format("belongs to member {}, but this is member {}", found.member.value,
                            own.member.value);
    if (wrong.empty()) return recover(file);
    return {{}, 0, false, true, "the file is not this replica's log", {}, "the log file " + wrong};
}

std::optional<std::uint64_t> first_checksum(std::span<const std::byte> file) {
    if (!record_at(file)) return std::nullopt;
    return Reader(file.subspan(4 + 4)).u64();
}

Promises promises(std::span<const std::byte> file) {
    Assembler assembler;
    if (read(file, assembler).refused) return {{}, {}, {}, true};
    return {assembler.hard(), assembler.last_index(), assembler.last_term()};
}

}  // namespace lockstep::raft::wal
