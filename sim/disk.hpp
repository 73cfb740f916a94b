#pragma once

#include "core/base/flat_map.hpp"
#include "core/base/prng.hpp"
#include "sim/types.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace lockstep::sim {

class World;

/// Latency of a disk. Each sync takes a random simulated time, uniform in [sync_min, sync_max].
struct DiskModel {
    Duration sync_min = microseconds(200);
    Duration sync_max = milliseconds(2);
    Duration per_kib{};  ///< added for each 1,024 bytes that the sync writes
    bool operator==(const DiskModel&) const = default;
};

/// Disk operations that World::trace_disks reports.
enum class DiskOperation : std::uint32_t { Append, Sync, Rename, SyncDir, Truncate };

/// The files of one process. They survive its crashes. Files are append-only and have a volatile
/// cache. They can be truncated, overwritten and atomically renamed. Reads see the cache and take
/// no time, because only recovery reads.
///
/// Power loss. Each file keeps all durable writes, and a random number of the other writes, oldest
/// first. Part of the first lost write may remain, followed by nothing, by zeros or by garbage up
/// to the write's length. Systems and devices write sectors in any order. So some sectors that are
/// not durable may be missing although later ones are there: they read as zeros. A truncation
/// happens completely or not at all. A write is durable once a sync that began after it has
/// completed. A sync that was in flight may have happened or not. The directory behaves like a file
/// whose writes are creations, renames and removals. A sync of a file also makes its creation
/// durable, together with all earlier changes of the directory. Otherwise only sync_dir makes a
/// rename durable.
///
/// Torn blocks. After `tear_blocks`, a write rewrites the whole block in which it begins, as on a
/// real disk. A power loss may then replace that block by zeros or garbage, including its durable
/// bytes. This breaks no assumption: the process needs another copy of these bytes.
///
/// Syncs. Each file has one sync at the device at a time. All syncs that are requested during this
/// sync share the next sync, as in group commit. The next sync covers everything that was written
/// before it begins.
///
/// Failures. A sync fails if the disk fails during the sync. The page cache may then treat the
/// covered writes as written, although they are not on the disk, and never write them again. The
/// code calls such writes forsaken. The process can still read them until it ends, but after a
/// restart they are gone. Until the restart, no later sync of this file makes any write durable,
/// even if it reports success. So a process must end itself when a sync fails. A failed sync_dir
/// forsakes nothing. None of this breaks the assumption disk-honest, because the process learns of
/// the failure. A disk breaks disk-honest if a crash loses data that a lying sync has confirmed.
///
/// Linux is less kind, and `outlive_process` asks for its behaviour. The forsaken writes of such a
/// file may stay in the cache when the process ends. The next life then reads them, its syncs
/// succeed without saving them or what follows, and a power loss takes them. Only a copy in a new
/// file is safe. A failed sync_dir may also forsake the changes of such files' names: later syncs
/// save them only after the directory has changed again.
///
/// Cost. The disk stores only the cached content of each file. For each write that is not durable
/// yet, it remembers where the write began, so that a power loss can undo the write. Only bytes
/// that a truncation cuts off are copied.
class Disk {
public:
    using Done = std::function<void(bool ok)>;

    Disk(World& world, ProcessId owner) : world_(world), owner_(owner) {}
    Disk(const Disk&) = delete;
    Disk& operator=(const Disk&) = delete;

    std::vector<std::byte> read(std::string_view file) const;  ///< empty if the file does not exist
    bool exists(std::string_view file) const;
    std::uint64_t size(std::string_view file) const;  ///< zero if the file does not exist
    std::vector<std::string> files() const;           ///< names, sorted

    /// Creates the file if it does not exist. Returns false and does nothing if the disk is full.
    bool append(std::string_view file, std::span<const std::byte> bytes);
    /// Like a truncation to zero bytes and an append, so a power loss may leave neither content.
    bool overwrite(std::string_view file, std::span<const std::byte> bytes);
    /// Creates a file atomically: until its first sync, a power loss leaves all of it or no file.
    void install(std::string_view file, std::span<const std::byte> bytes);
    /// The file must exist and have at least `size` bytes.
    void truncate(std::string_view file, std::uint64_t size);
    /// Makes everything durable that was written to the file before this call. Then calls
    /// `done(true)`, or `done(false)` if the sync failed. `done` runs as a callback of the process,
    /// and never after its crash. Creates the file if it does not exist.
    void sync(std::string_view file, Done done);
    /// Replaces `to`. The change is visible at once and durable after sync_dir.
    void rename(std::string_view from, std::string_view to);
    void sync_dir(Done done);
    void remove(std::string_view file);  ///< visible at once, durable after sync_dir
    /// From now on, the cache may keep what a failed sync of this file has lost, also across
    /// restarts (see above). The file must exist, and keeps this property when it is renamed.
    void outlive_process(std::string_view file);
    /// A sync's random duration depends on its file. This gives `file` the durations of `model`,
    /// for two files that are synced in turn. Both must exist.
    void time_like(std::string_view file, std::string_view model);
    /// Later writes may tear a block of this size (see above). Zero, the default, turns that off.
    void tear_blocks(std::uint64_t size) { block_size_ = size; }

    // For the world and for faults.
    void set_model(const DiskModel& model) { model_ = model; }
    /// Stops all syncs from completing. Nests: each call needs its own `unstall`. Survives restarts
    /// of the process.
    void stall() { ++stalls_; }
    void unstall();
    bool stalled() const { return stalls_ > 0; }
    // These nest as well, and survive restarts of the process.
    void slow(Duration by) { slower_ += by; }  ///< adds to each later sync; negate to undo
    void fail(bool on);                        ///< syncs fail
    void fill(bool on);
    void lie(bool on);
    bool is_full() const { return full_ > 0; }
    bool troubled() const {
        return stalls_ > 0 || slower_ > Duration{} || failing_ > 0 || full_ > 0 || lying_ > 0;
    }
    /// Returns when all syncs in flight will have completed, or the current time if there are none.
    SimTime idle_at() const;
    /// Changes one random byte that is durable. Returns false if no byte is durable.
    bool rot(Prng& luck);
    /// Calls `then` once, during the `nth` sync from now on. If power is lost at that moment, the
    /// sync may or may not have taken effect.
    void watch_syncs(std::uint32_t nth, std::uint64_t order, std::function<void()> then);
    void forget_watch(std::uint64_t order);
    /// True if, since the last call, a crash has lost data that a sync had confirmed.
    bool took_confirmed() { return std::exchange(took_confirmed_, false); }
    /// Call this when the owner's life has ended. Call it again if power is lost while the owner is
    /// down, for example after a kill.
    void on_crash(CrashKind how);
    /// Returns how many bytes survive any power loss. While no truncation is pending, these are the
    /// first bytes of the file.
    std::uint64_t durable_size(std::string_view file) const;
    /// Returns the content that is left if a power loss now undoes every write that is not durable,
    /// and fills each block that it may tear with zeros.
    /// Returns std::nullopt if the disk fails or lies, because the content is then uncertain.
    std::optional<std::vector<std::byte>> durable_content(std::string_view file) const;

private:
    using Inode = std::uint64_t;
    using Names = FlatMap<std::string, Inode>;

    /// The syncs of one file, or of the directory.
    struct Syncs {
        bool in_flight = false;
        bool due = false;    ///< the sync in flight should have completed, but the disk is stalled
        bool fails = false;  ///< the sync in flight will fail
        bool lies = false;   ///< the sync in flight will report success but do nothing
        SimTime ends;        ///< when the sync in flight completes
        std::uint64_t covers = 0;   ///< the sync in flight covers writes with lower numbers
        std::uint64_t lied = 0;     ///< writes with lower numbers were falsely confirmed
        std::vector<Done> told;     ///< callbacks of the sync in flight
        std::vector<Done> waiting;  ///< callbacks of the next sync
    };
    /// How to undo a write: cut the file back to `before` bytes, or append `cut` again.
    struct Write {
        std::uint64_t before;
        std::vector<std::byte> cut;
        std::uint64_t block_size = 0;  ///< zero if it tears no block
    };
    struct File {
        std::vector<std::byte> bytes;
        std::vector<Write> pending;       ///< writes that are not durable yet
        std::uint64_t first_pending = 0;  ///< number of the first pending write
        std::uint64_t name_hash = 0;      ///< hash of its first name, for random draws
        bool forsaken = false;            ///< a sync failed: nothing more becomes durable
        bool outlives = false;            ///< see outlive_process
        Syncs syncs;
        std::uint64_t next_write() const { return first_pending + pending.size(); }
    };
    /// How to undo a change of the directory.
    struct Change {
        enum class What : std::uint8_t { Create, Rename, Remove } what;
        std::string name;    ///< created or removed name, or old name
        std::string to;      ///< Rename: new name
        Inode file;          ///< the created, removed or renamed file
        Inode replaced = 0;  ///< Rename: the file that `to` named before, or zero
    };
    struct Range {
        std::uint64_t from = 0;
        std::uint64_t to = 0;
    };
    static constexpr Inode directory = 0;

    static std::uint64_t durable_size(const File& file);
    Inode named(std::string_view file) const;
    const File* find(std::string_view file) const;
    Inode inode(std::string_view file);  ///< creates the file if needed
    Inode create(std::string_view file);
    File& file_of(Inode number);
    Syncs& syncs_of(Inode file);
    void begin_sync(Inode file);
    void due(Inode file);
    void complete(Inode file);
    void lie_about(Inode file, std::uint64_t covers);
    void forsake(Inode file);
    void mark_in_flight(bool Syncs::* how);
    void count_sync();
    void done_with(DiskOperation operation);
    void make_durable(Inode file, std::uint64_t covers);
    void add_change(Change change);
    void commit_changes(std::uint64_t covers);
    void lose_power();
    void lose_forsaken();
    void lose_writes(File& file, std::uint64_t kept, Prng* tearing);
    void tear(File& file, std::span<const std::byte> lost, Prng& luck);
    static Range block_in_flight(const File& file);
    static bool tear_block(File& file, Range block, Prng& luck);
    static bool lose_sectors(File& file, std::uint64_t durable, Prng& luck);
    static void undo(const Change& change, Names& names);
    void forget_syncs(CrashKind how);
    void drop_unreachable();

    World& world_;
    ProcessId owner_;
    DiskModel model_;
    std::uint64_t block_size_ = 0;
    std::uint32_t stalls_ = 0;
    Duration slower_;
    std::uint32_t failing_ = 0;
    std::uint32_t full_ = 0;
    std::uint32_t lying_ = 0;
    bool took_confirmed_ = false;
    bool names_forsaken_ = false;  ///< sync_dir saves nothing until the directory changes again
    struct Watch {
        std::uint64_t left;
        std::uint64_t order;
        std::function<void()> then;
    };
    std::vector<Watch> watches_;  ///< see watch_syncs
    Names names_;
    std::map<Inode, File> inodes_;
    std::pair<Inode, File*> recent_;  ///< the last result of file_of; zero if there is none
    Inode next_inode_ = 1;
    std::deque<Change> changes_;      ///< not durable yet
    std::uint64_t first_change_ = 0;  ///< number of the first entry in `changes_`
    Syncs directory_;
    /// Callbacks of the sync that just completed. A member, so that the next sync can reuse its
    /// memory.
    std::vector<Done> telling_;
};

}  // namespace lockstep::sim
