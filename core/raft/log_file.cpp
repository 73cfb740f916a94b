#include "core/raft/log_file.hpp"

#include "core/base/assert.hpp"
#include "core/base/hash.hpp"

#include <algorithm>
#include <utility>

namespace lockstep::raft {
namespace {

constexpr std::size_t kept_buffer = std::size_t{1} << 20;  ///< bytes; a larger one is freed

}  // namespace

LogFile::LogFile(Disk& disk, Owner& owner, const Identity& identity)
    : disk_(disk),
      owner_(owner),
      file_(name_of(identity)),
      new_file_(file_ + ".new"),
      tail_file_(tail_of(file_)),
      head_{identity, hash_words(identity.cluster, identity.member.value, identity.group)} {}

std::string LogFile::name_of(const Identity& identity) {
    return identity.groups == 1 ? "log" : "log-" + std::to_string(identity.group);
}

// The replica assumes that everything it reads is durable, but some of it may be only in the page
// cache. A sync would not be enough: after a sync has failed, Linux keeps the pages and calls them
// clean, so no later sync writes them. The same holds for the folder's entries. So each start
// copies the whole records into a new file, and renames it.
void LogFile::open(std::optional<Stored> first) {
    is_ideal_ = disk_.is_ideal();
    const std::size_t block = is_ideal_ ? 1 : disk_.block_size();
    end_ = new_end_ = LogEnd(block);
    if (!disk_.exists(file_)) {
        if (!first) return owner_.on_event(events::LogMissing{});
        wal::encode_file(head_, first->hard, first->snapshot, first->entries, encoded_);
        disk_.remove(tail_file_);
        disk_.install(file_, encoded_.bytes());
        if (!is_ideal_) disk_.install(tail_file_, {});
        end_.add_written(encoded_.bytes());
        return begin(*std::move(first));
    }
    std::vector<std::byte> content = disk_.read(file_);
    const std::uint64_t intact =
        disk_.exists(tail_file_) ? apply_tail(disk_.read(tail_file_), content) : 0;
    auto recovery = wal::recover_own(content, head_.identity);
    if (recovery.refused || recovery.valid_bytes < intact) return refuse(recovery);
    head_ = recovery.head;
    written_bytes_ = recovery.valid_bytes;
    if (disk_.exists(new_file_)) disk_.remove(new_file_);
    if (recovery.torn) {
        owner_.on_event(events::TornTailCut{recovery.valid_bytes});
        // This makes room for the copy. A cut within a block would rewrite that block.
        const std::uint64_t kept = (recovery.valid_bytes + block - 1) / block * block;
        if (kept < disk_.size(file_)) disk_.truncate(file_, kept);
    }
    recovered_ = std::move(recovery.stored);
    if (is_ideal_) return disk_.sync(file_, Sync::Recovered);
    if (!append_to_new(std::span(content).first(recovery.valid_bytes))) return storage_failed(true);
    disk_.sync(new_file_, Sync::Recovered);
}

void LogFile::refuse(const wal::Recovery& recovery) {
    refusal_ = recovery.foreign.empty() ? recovery.reason : recovery.foreign;
    if (refusal_.empty()) refusal_ = "it is damaged or cut off: its file .tail has later records";
    owner_.on_event(events::StorageRefused{recovery.valid_bytes});
}

// The old tail is needed until the copy has its name for good. A new file takes its place, because
// a sync of the old one may have failed.
void LogFile::renew_tail() {
    disk_.remove(tail_file_);
    if (!disk_.overwrite(tail_file_, {})) return storage_failed(true);
    disk_.sync_folder(Sync::NewTail);
}

void LogFile::begin(Stored stored) {
    durable_bytes_ = written_bytes_ = disk_.size(file_);
    owner_.on_opened(std::move(stored));
}

void LogFile::on_synced(Sync purpose, bool ok) {
    if (!ok) return storage_failed(false);
    switch (purpose) {
        case Sync::Recovered:
            if (!is_ideal_) replace_file();
            return disk_.sync_folder(Sync::RecoveredName);
        case Sync::RecoveredName:
            if (!is_ideal_) return renew_tail();
            [[fallthrough]];
        case Sync::NewTail:
            return begin(std::exchange(recovered_, {}));
        case Sync::Appended:
            return on_appended();
        case Sync::Rewritten:
            replace_file();
            return disk_.sync_folder(Sync::RewrittenName);
        case Sync::RewrittenName:
            return on_rewritten();
        case Sync::Piece:
            return on_piece();
        case Sync::Closed:
            return owner_.on_closed();
    }
}

void LogFile::replace_file() {
    disk_.rename(new_file_, file_);
    end_ = std::exchange(new_end_, LogEnd(disk_.block_size()));
}

// After a failed sync, written data may be lost, and a later sync does not restore it. So the
// process must restart, and make durable what it then reads. Several syncs can fail at once, and
// only the first failure counts.
void LogFile::storage_failed(bool full) {
    if (failed_) return;
    failed_ = true;
    owner_.on_event(events::StorageFailed{full});
    owner_.on_failed();
}

// Records that come after a rewrite belong in the new file. So they are held back until the file is
// replaced.
void LogFile::write(std::span<const Persist> requests) {
    if (closing_) return;
    for (const Persist& persist : requests) {
        if (persist.compacts && persist.piece > 0) {
            Persist nothing;
            nothing.id = persist.id;
            write_one(nothing);
            // If the file is being replaced already, the next compaction will shorten it.
            if (!failed_ && !compaction_ && held_.empty()) begin_compaction(persist);
        } else {
            write_one(persist);
        }
        if (failed_) return;
    }
    if (!rewriting_ && !compaction_ && !held_.empty()) write_rewrite();
    sync();
}

void LogFile::write_one(const Persist& persist) {
    const bool hold = rewriting_ || persist.rewrite || !held_.empty();
    wal::FileParts parts;
    encoded_.clear();
    if (persist.rewrite) head_.salt = hash_words(head_.salt, owner_.life());
    if (persist.piece > 0) {
        parts = wal::encode_parts(head_, persist);
        encoded_.raw(parts.before.bytes());
    } else if (persist.rewrite) {
        wal::encode_file(head_, persist.hard, persist.snapshot, persist.entries, encoded_);
    } else {  // 0 if held: the new file has no durable bytes yet
        wal::encode_append(persist, encoded_, hold ? 0 : durable_bytes_, head_.salt);
    }
    // A rewrite contains everything that still waits. Only the current rewrite must finish.
    if (persist.rewrite) held_.resize(rewriting_ ? 1 : 0);
    if (hold) {
        const auto bytes = encoded_.bytes();
        held_.push_back(Job{persist.id,
                            persist.rewrite,
                            {bytes.begin(), bytes.end()},
                            std::move(parts.state),
                            std::move(parts.after)});
        if (bytes.size() > kept_buffer) encoded_ = Writer();
        return;
    }
    if (!append(encoded_.bytes(), persist.id)) return storage_failed(true);
    if (compaction_)
        wal::encode_append(persist, compaction_->parts.after, 0, compaction_->head.salt);
}

bool LogFile::append(std::span<const std::byte> records, PersistId id) {
    if (!is_ideal_)
        end_.add(records);
    else if (!disk_.append(file_, records))
        return false;
    written_ = id;
    written_bytes_ += records.size();
    owner_.on_records(records);
    return true;
}

bool LogFile::append_to_new(std::span<const std::byte> bytes) {
    new_end_.add_written(bytes);
    return disk_.append(new_file_, bytes);
}

void LogFile::begin_compaction(const Persist& persist) {
    const wal::Head head{head_.identity, hash_words(head_.salt, owner_.life())};
    compaction_ = Compaction{head, wal::encode_parts(head, persist), persist.piece};
    if (!append_to_new(compaction_->parts.before.bytes())) return storage_failed(true);
    write_piece();
}

// Each piece has a sync of its own. One sync of the whole file would delay those of the records.
void LogFile::write_piece() {
    LOCKSTEP_ASSERT(compaction_, "file={}", file_);
    Compaction& compaction = *compaction_;
    const auto rest = compaction.parts.state.bytes().subspan(compaction.written);
    const auto piece = rest.first(std::min(rest.size(), compaction.piece));
    if (!append_to_new(piece)) return storage_failed(true);
    compaction.written += piece.size();
    disk_.sync(new_file_, Sync::Piece);
}

void LogFile::on_piece() {
    if (failed_ || !compaction_) return;
    if (!held_.empty()) {  // a later rewrite makes this one useless
        disk_.truncate(new_file_, 0);
        new_end_ = LogEnd(disk_.block_size());
    } else if (compaction_->written < compaction_->parts.state.size()) {
        return write_piece();
    } else {  // the rest is an ordinary rewrite, and a short one
        head_ = compaction_->head;
        held_.push_back(Job{written_, true, {}, {}, std::move(compaction_->parts.after)});
    }
    compaction_.reset();
    write_rewrite();
}

// Appends the records that were held back before the next rewrite, and begins that rewrite.
void LogFile::write_rewrite() {
    while (!held_.empty() && !held_.front().rewrite) {
        if (!append(held_.front().bytes, held_.front().id)) return storage_failed(true);
        held_.pop_front();
    }
    if (held_.empty()) return;
    rewriting_ = true;
    const Job& job = held_.front();
    if (!job.bytes.empty() && !append_to_new(job.bytes)) return storage_failed(true);
    new_end_.add_written(job.state.bytes());
    if ((!job.state.empty() && !disk_.append_shared(new_file_, job.state)) ||
        (job.after.size() > 0 && !append_to_new(job.after.bytes())))
        return storage_failed(true);
    disk_.sync(new_file_, Sync::Rewritten);
}

void LogFile::on_rewritten() {
    const PersistId id = held_.front().id;
    held_.pop_front();
    rewriting_ = false;
    written_ = id;
    durable_bytes_ = written_bytes_ = disk_.size(file_);
    write_rewrite();
    sync();
    durable(id, true);
}

void LogFile::sync() {
    if (syncing_ || rewriting_ || failed_ || !written_) return;
    syncing_ = true;
    syncing_bytes_ = written_bytes_;
    covered_ = written_;
    const bool to_tail = !is_ideal_ && end_.is_turn_of_tail();
    if (!is_ideal_ && !(to_tail ? write_tail() : write_end())) return storage_failed(true);
    disk_.sync(to_tail ? tail_file_ : file_, Sync::Appended);
}

bool LogFile::write_tail() {
    end_.encode_tail(encoded_);
    return disk_.overwrite(tail_file_, encoded_.bytes());
}

bool LogFile::write_end() {
    if (!disk_.append(file_, end_.unwritten())) return false;
    end_.on_written();
    return true;
}

// Nobody relies on a compaction, or on a request that waits for one.
void LogFile::close() {
    if (std::exchange(closing_, true)) return;
    compaction_.reset();
    held_.resize(rewriting_ ? 1 : 0);
    go_on_closing();
}

void LogFile::go_on_closing() {
    if (syncing_ || rewriting_ || failed_) return;
    if (!end_.unwritten().empty()) return sync();
    disk_.remove(tail_file_);
    disk_.sync_folder(Sync::Closed);
}

void LogFile::on_appended() {
    const PersistId covers = covered_;
    syncing_ = false;
    // The condition is false if a rewrite has replaced the file meanwhile.
    if (covers > durable_) durable_bytes_ = syncing_bytes_;
    // If a rewrite began meanwhile, it holds back the rest and calls `sync` when it is done.
    if (written_ > covers) sync();
    if (closing_) go_on_closing();
    durable(covers, false);
}

// The sync of the old file may complete after a rewrite has replaced this file. It is then ignored,
// because the new file is already durable.
void LogFile::durable(PersistId id, bool rewritten) {
    if (id <= durable_) return;
    durable_ = id;
    owner_.on_durable(id, rewritten);
}

}  // namespace lockstep::raft
