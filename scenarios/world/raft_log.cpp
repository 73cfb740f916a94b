#include "scenarios/world/raft_log.hpp"

#include "core/base/hash.hpp"
#include "sim/disk.hpp"

#include <bit>
#include <utility>

namespace lockstep::world {
namespace {

// look_at_disk reads the whole log, which is slow. So it runs only while the log is short: after
// the 8th, the 16th and the 32nd sync of a file, and while the file is replaced.
constexpr std::uint32_t first_look = 8;
constexpr std::uint32_t last_look = 32;
constexpr std::uint64_t short_log = 16'384;  ///< bytes

}  // namespace

RaftLog::RaftLog(sim::Process& process, Report report, OnDurable on_durable,
                 const raft::Identity& identity)
    : process_(process),
      report_(std::move(report)),
      on_durable_(std::move(on_durable)),
      file_(identity.groups == 1 ? "log" : "log-" + std::to_string(identity.group)),
      new_file_(file_ + ".new"),
      head_{identity, hash_words(identity.cluster, identity.member.value, identity.group)} {}

void RaftLog::open(std::function<void(raft::Stored)> ready) {
    open(std::move(ready), raft::Stored());
}

std::string RaftLog::refusal_of(std::span<const std::byte> content) const {
    const auto recovery = raft::wal::recover_own(content, head_.identity);
    return recovery.foreign.empty() ? std::string(recovery.reason) : recovery.foreign;
}

// If the process was killed, its last data may be only in the page cache: the end of the log, or
// the new name of a log file that was just replaced. But the replica assumes that everything it
// reads is durable. So this function first cuts off an incomplete last record, and then syncs the
// file and the directory.
void RaftLog::open(std::function<void(raft::Stored)> ready, std::optional<raft::Stored> first) {
    sim::Disk& disk = process_.disk();
    if (!disk.exists(file_)) {
        if (!first) return report_(events::LogMissing{});
        raft::wal::encode_file(head_, first->hard, first->snapshot, first->entries, encoded_);
        disk.install(file_, encoded_.bytes());
        return begin(*std::move(first), ready);
    }
    auto recovery = raft::wal::recover_own(disk.read(file_), head_.identity);
    if (recovery.refused) {
        report_(events::StorageRefused{recovery.valid_bytes});
        return;
    }
    head_ = recovery.head;
    if (disk.exists(new_file_)) disk.remove(new_file_);
    if (recovery.torn) {
        report_(events::TornTailCut{recovery.valid_bytes});
        disk.truncate(file_, recovery.valid_bytes);
    }
    disk.sync(file_, [this, stored = std::move(recovery.stored),
                      ready = std::move(ready)](bool ok) mutable {
        if (!ok) return storage_failed(false);
        process_.disk().sync_dir(
            [this, stored = std::move(stored), ready = std::move(ready)](bool named) mutable {
                if (!named) return storage_failed(false);
                begin(std::move(stored), ready);
            });
    });
}

void RaftLog::begin(raft::Stored stored, const std::function<void(raft::Stored)>& ready) {
    durable_bytes_ = process_.disk().size(file_);
    ready(std::move(stored));
}

// After a failed sync, written data may be lost, and a later sync does not restore it. So the
// process must restart and read what is really on the disk. Several syncs can fail at once, and
// only the first failure counts.
void RaftLog::storage_failed(bool full) {
    if (failed_) return;
    failed_ = true;
    report_(events::StorageFailed{full});
    process_.fail();
}

// Records that come after a rewrite belong in the new file. So they are held back until the file is
// replaced.
void RaftLog::write(std::span<const raft::Persist> requests) {
    for (const raft::Persist& persist : requests) {
        const bool hold = rewriting_ || persist.rewrite || !held_.empty();
        encoded_.clear();
        if (persist.rewrite) head_.salt = hash_words(head_.salt, process_.life());
        if (persist.rewrite)
            raft::wal::encode_file(head_, persist.hard, persist.snapshot, persist.entries,
                                   encoded_);
        else  // 0 if held: the new file has no durable bytes yet
            raft::wal::encode_append(persist, encoded_, hold ? 0 : durable_bytes_, head_.salt);
        // A rewrite contains everything that still waits. Only the current rewrite must finish.
        if (persist.rewrite) held_.resize(rewriting_ ? 1 : 0);
        if (hold) {
            const auto bytes = encoded_.bytes();
            held_.push_back(Job{persist.id, persist.rewrite, {bytes.begin(), bytes.end()}});
        } else if (process_.disk().append(file_, encoded_.bytes())) {
            written_ = persist.id;
        } else {
            return storage_failed(true);
        }
    }
    if (!rewriting_ && !held_.empty()) write_rewrite();
    sync();
}

// Appends the records that were held back before the next rewrite, and begins that rewrite.
void RaftLog::write_rewrite() {
    while (!held_.empty() && !held_.front().rewrite) {
        if (!process_.disk().append(file_, held_.front().bytes)) return storage_failed(true);
        written_ = held_.front().id;
        held_.pop_front();
    }
    if (held_.empty()) return;
    rewriting_ = true;
    sim::Disk& disk = process_.disk();
    if (!disk.append(new_file_, held_.front().bytes)) return storage_failed(true);
    disk.sync(new_file_, [this](bool ok) {
        if (!ok) return storage_failed(false);
        process_.disk().rename(new_file_, file_);
        process_.disk().sync_dir([this](bool named) {
            if (!named) return storage_failed(false);
            on_rewritten();
        });
    });
}

void RaftLog::on_rewritten() {
    const PersistId id = held_.front().id;
    held_.pop_front();
    rewriting_ = false;
    written_ = id;
    durable_bytes_ = process_.disk().size(file_);
    write_rewrite();
    sync();
    durable(id, true);
}

void RaftLog::sync() {
    if (syncing_ || rewriting_ || failed_ || !written_) return;
    syncing_ = true;
    syncing_bytes_ = process_.disk().size(file_);
    // With a third capture, std::function would allocate.
    process_.disk().sync(file_, [this, covers = written_](bool ok) {
        if (!ok) return storage_failed(false);
        syncing_ = false;
        // The condition is false if a rewrite has replaced the file meanwhile.
        if (covers > durable_) durable_bytes_ = syncing_bytes_;
        // If a rewrite began meanwhile, it holds back the rest and calls `sync` when it is done.
        if (written_ > covers) sync();
        durable(covers, false);
    });
}

// The sync of the old file may complete after a rewrite has replaced this file. It is then ignored,
// because the new file is already durable.
void RaftLog::durable(PersistId id, bool rewritten) {
    if (id <= durable_) return;
    durable_ = id;
    on_durable_(id);
    syncs_ = rewritten ? 0 : syncs_ + 1;
    const bool due = syncs_ >= first_look && syncs_ <= last_look && std::has_single_bit(syncs_);
    const bool replaced = rewriting_ && process_.disk().durable_size(file_) <= short_log;
    if (rewritten || replaced || due) look_at_disk();
}

/// Reports what the server would recover from the disk now. This catches a server that answers
/// before its data is durable, without a crash at the right moment.
void RaftLog::look_at_disk() {
    const auto content = process_.disk().durable_content(file_);
    if (!content || failed_) return;
    const raft::wal::Promises found = raft::wal::promises(*content);
    report_(events::WouldRecover{found.hard.term, found.hard.vote, found.last_index,
                                 found.last_term, found.refused});
}

}  // namespace lockstep::world
