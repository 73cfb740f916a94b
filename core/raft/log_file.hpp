#pragma once

#include "core/base/codec.hpp"
#include "core/events/event.hpp"
#include "core/raft/identity.hpp"
#include "core/raft/log_end.hpp"
#include "core/raft/types.hpp"
#include "core/raft/wal.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace lockstep::raft {

/// Decides in which order a replica's log file is written, synced and replaced, and how it is read
/// after a restart. The simulator and lockstepd both run it, each with its own Disk.
///
/// Records are written in order. Only one sync runs at a time, and it makes all records durable
/// that came before it. Every second sync writes them to the tail (see LogEnd), so the log file
/// alone is complete only after close(). A rewrite of the file begins at once and holds back later
/// records.
///
/// Only the compaction of a large state holds nothing back. Its new file is written piece by piece,
/// while records still go to the old one. At the end, the new file gets those records too.
class LogFile {
public:
    /// What a sync is for. The disk passes this value to on_synced().
    enum class Sync : std::uint8_t {
        Recovered,
        RecoveredName,
        Appended,
        Rewritten,
        RewrittenName,
        Piece,
        NewTail,
        Closed
    };

    /// The files of one folder. Each call must see the effects of all earlier calls.
    class Disk {
    public:
        virtual ~Disk() = default;
        /// Only open() calls these three, before it writes or syncs anything.
        virtual bool exists(const std::string& file) = 0;
        virtual std::vector<std::byte> read(const std::string& file) = 0;
        virtual void install(const std::string& file, std::span<const std::byte> bytes) = 0;

        virtual std::uint64_t size(const std::string& file) = 0;
        /// Creates a missing file. If the disk is full, returns false or lets the next sync fail.
        virtual bool append(const std::string& file, std::span<const std::byte> bytes) = 0;
        virtual void truncate(const std::string& file, std::uint64_t size) = 0;
        /// Replaces the content of the tail, and fails like append(). Old bytes may stay behind the
        /// new ones.
        virtual bool overwrite(const std::string& file, std::span<const std::byte> bytes) {
            if (!append(file, {})) return false;
            truncate(file, 0);
            return append(file, bytes);
        }
        virtual void rename(const std::string& from, const std::string& to) = 0;
        /// Does nothing if the file is missing.
        virtual void remove(const std::string& file) = 0;
        /// Both lead to on_synced(), but never before they have returned.
        virtual void sync(const std::string& file, Sync purpose) = 0;
        virtual void sync_folder(Sync purpose) = 0;
        /// A power loss may destroy each block of this size that an unsynced write has touched.
        virtual std::size_t block_size() const { return 4'096; }
        /// True if no power loss damages synced bytes, and a sync saves all that a new process can
        /// read, also after a sync has failed. Such a disk gets no tail, and no copy at a start.
        virtual bool is_ideal() const { return false; }
        /// A disk that writes later can keep these bytes, and need not copy them.
        virtual bool append_shared(const std::string& file, const Blob& bytes) {
            return append(file, bytes.bytes());
        }
    };

    class Owner {
    public:
        virtual ~Owner() = default;
        /// Everything in `stored` is durable.
        virtual void on_opened(Stored stored) = 0;
        /// This request and all earlier ones are durable. Pass it to the replica as Persisted.
        virtual void on_durable(PersistId id, bool rewritten) = 0;
        /// The log has grown by these bytes, which a later sync writes. Only checkers need this.
        virtual void on_records(std::span<const std::byte> /*bytes*/) {}
        /// The log file has all durable records, and there is no tail.
        virtual void on_closed() {}
        /// StorageRefused, LogMissing, TornTailCut or StorageFailed.
        virtual void on_event(const events::Event& event) = 0;
        /// The process must end. Its next life reads what is really on the disk.
        virtual void on_failed() = 0;
        /// A number that differs between the lives of the process. It goes into the salts.
        virtual std::uint64_t life() = 0;
    };

    LogFile(Disk& disk, Owner& owner, const Identity& identity);
    LogFile(const LogFile&) = delete;
    LogFile& operator=(const LogFile&) = delete;

    static std::string name_of(const Identity& identity);
    static std::string tail_of(const std::string& log) { return log + ".tail"; }

    /// Reads the file, which leads to Owner::on_opened, unless the file is refused or missing. A
    /// missing file is created if there is a `first` content. Call this once, before write().
    void open(std::optional<Stored> first);
    void write(std::span<const Persist> requests);
    void on_synced(Sync purpose, bool ok);
    /// For a clean stop of an open log. Moves the tail into the log file, where releases up to
    /// 0.10.0 can read it, and leads to Owner::on_closed. Later requests never become durable.
    void close();

    /// Why open() has refused the log.
    const std::string& refusal() const { return refusal_; }
    const std::string& name() const { return file_; }
    const std::string& tail_name() const { return tail_file_; }
    /// The bytes of all records, also of those that the log file does not have yet.
    std::uint64_t size() const { return written_bytes_; }
    bool rewriting() const { return rewriting_; }
    bool compacting() const { return compaction_.has_value(); }
    bool failed() const { return failed_; }

private:
    /// A request that waits until the file is replaced, in encoded form.
    struct Job {
        PersistId id;
        bool rewrite = false;
        std::vector<std::byte> bytes;
        Blob state{};    ///< of a large rewrite; it follows `bytes`
        Writer after{};  ///< follows `state`
    };
    /// A new file that is being written beside the old one.
    struct Compaction {
        wal::Head head;
        wal::FileParts parts;  ///< `after` also gets each later record
        std::size_t piece;
        std::size_t written = 0;  ///< of the state
    };

    void begin(Stored stored);
    void refuse(const wal::Recovery& recovery);
    void renew_tail();
    void write_one(const Persist& persist);
    bool append(std::span<const std::byte> records, PersistId id);
    bool append_to_new(std::span<const std::byte> bytes);
    void replace_file();
    void begin_compaction(const Persist& persist);
    void write_piece();
    void on_piece();
    void write_rewrite();
    void sync();
    bool write_tail();
    bool write_end();
    void go_on_closing();
    void on_appended();
    void on_rewritten();
    void durable(PersistId id, bool rewritten);
    void storage_failed(bool full);

    Disk& disk_;
    Owner& owner_;
    const std::string file_;
    const std::string new_file_;  ///< replaces it
    const std::string tail_file_;
    LogEnd end_;
    LogEnd new_end_;  ///< of `new_file_`
    std::string refusal_;
    wal::Head head_;        ///< of the file that later records go to
    Stored recovered_;      ///< until it is durable
    std::deque<Job> held_;  ///< the current rewrite, and everything that must wait for it
    std::optional<Compaction> compaction_;  ///< while it exists, a Sync::Piece is under way
    Writer encoded_;
    PersistId written_;
    PersistId covered_;  ///< what was written when the current sync began
    PersistId durable_;
    std::uint64_t written_bytes_ = 0;  ///< in the log, like the next
    std::uint64_t durable_bytes_ = 0;
    std::uint64_t syncing_bytes_ = 0;  ///< its size when the current sync began
    bool syncing_ = false;
    bool rewriting_ = false;
    bool closing_ = false;
    bool is_ideal_ = false;  ///< see Disk
    bool failed_ = false;
};

}  // namespace lockstep::raft
