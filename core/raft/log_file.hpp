#pragma once

#include "core/base/codec.hpp"
#include "core/events/event.hpp"
#include "core/raft/identity.hpp"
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
/// that were written before it. A rewrite of the file begins at once and holds back later records.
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
        Piece
    };

    /// The files of one folder. Each call must see the effects of all earlier calls.
    class Disk {
    public:
        virtual ~Disk() = default;
        /// Only open() calls these three, before it changes anything else.
        virtual bool exists(const std::string& file) = 0;
        virtual std::vector<std::byte> read(const std::string& file) = 0;
        virtual void install(const std::string& file, std::span<const std::byte> bytes) = 0;

        virtual std::uint64_t size(const std::string& file) = 0;
        /// Creates a missing file. If the disk is full, returns false or lets the next sync fail.
        virtual bool append(const std::string& file, std::span<const std::byte> bytes) = 0;
        virtual void truncate(const std::string& file, std::uint64_t size) = 0;
        virtual void rename(const std::string& from, const std::string& to) = 0;
        virtual void remove(const std::string& file) = 0;
        /// Both lead to on_synced(), but never before they have returned.
        virtual void sync(const std::string& file, Sync purpose) = 0;
        virtual void sync_folder(Sync purpose) = 0;
        /// False if a sync saves all that a new process can read, also after a sync has failed.
        virtual bool may_cache_lost_writes() const { return true; }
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

    /// Reads the file, which leads to Owner::on_opened, unless the file is refused or missing. A
    /// missing file is created if there is a `first` content. Call this once, before write().
    void open(std::optional<Stored> first);
    void write(std::span<const Persist> requests);
    void on_synced(Sync purpose, bool ok);

    /// Why recovery refuses this content of the file; empty if it does not.
    std::string refusal_of(std::span<const std::byte> content) const;
    const std::string& name() const { return file_; }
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
    void write_one(const Persist& persist);
    void begin_compaction(const Persist& persist);
    void write_piece();
    void on_piece();
    void write_rewrite();
    void sync();
    void on_appended();
    void on_rewritten();
    void durable(PersistId id, bool rewritten);
    void storage_failed(bool full);

    Disk& disk_;
    Owner& owner_;
    const std::string file_;
    const std::string new_file_;  ///< replaces it
    wal::Head head_;              ///< of the file that later records go to
    Stored recovered_;            ///< until it is durable
    std::deque<Job> held_;        ///< the current rewrite, and everything that must wait for it
    std::optional<Compaction> compaction_;  ///< while it exists, a Sync::Piece is under way
    Writer encoded_;
    PersistId written_;
    PersistId covered_;  ///< what was written when the current sync began
    PersistId durable_;
    std::uint64_t written_bytes_ = 0;  ///< in the log file, like the next
    std::uint64_t durable_bytes_ = 0;
    std::uint64_t syncing_bytes_ = 0;  ///< its size when the current sync began
    bool syncing_ = false;
    bool rewriting_ = false;
    bool failed_ = false;
};

}  // namespace lockstep::raft
