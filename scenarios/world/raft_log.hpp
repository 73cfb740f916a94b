#pragma once

#include "core/base/codec.hpp"
#include "core/events/event.hpp"
#include "core/raft/types.hpp"
#include "core/raft/wal.hpp"
#include "sim/process.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace lockstep::world {

/// The log file of a Raft replica, on the disk of its process. Carries out the replica's requests
/// to the disk (raft::Persist), and reads the file after a restart. core/raft/wal.hpp describes the
/// format.
///
/// Reports StorageRefused, LogMissing, TornTailCut, StorageFailed and WouldRecover. If the disk
/// fails, the process ends itself (sim::Process::fail). Its next life then reads what is really on
/// the disk.
class RaftLog {
public:
    using Report = std::function<void(const events::Event&)>;
    using OnDurable = std::function<void(PersistId)>;

    /// `on_durable` is called when a request and all earlier ones are durable. Pass this to the
    /// replica as raft::Persisted.
    RaftLog(sim::Process& process, Report report, OnDurable on_durable)
        : RaftLog(process, std::move(report), std::move(on_durable), {0, process.id()}) {}
    RaftLog(sim::Process& process, Report report, OnDurable on_durable,
            const raft::Identity& identity);
    RaftLog(const RaftLog&) = delete;
    RaftLog& operator=(const RaftLog&) = delete;

    /// Reads the file. Calls `ready` when everything that was read is durable. Never calls it if
    /// the file is refused because it is damaged. Call this once, at the start of the process.
    void open(std::function<void(raft::Stored)> ready);
    /// The same, but a missing file is created with `first`. Without that, it is reported.
    void open(std::function<void(raft::Stored)> ready, std::optional<raft::Stored> first);
    /// Why recovery refuses this content of the file; empty if it does not.
    std::string refusal_of(std::span<const std::byte> content) const;
    const std::string& file() const { return file_; }
    void write(std::span<const raft::Persist> requests);
    /// True after the disk has failed. The process must then do nothing until it restarts.
    bool failed() const { return failed_; }

private:
    /// A request that waits until the file is replaced, in encoded form.
    struct Job {
        PersistId id;
        bool rewrite;
        std::vector<std::byte> bytes;
    };

    void begin(raft::Stored stored, const std::function<void(raft::Stored)>& ready);
    void write_rewrite();
    void sync();
    void on_rewritten();
    void durable(PersistId id, bool rewritten);
    void look_at_disk();
    void storage_failed(bool full);

    // Records are written in order. Only one sync runs at a time, and it makes all records durable
    // that were written before it. A rewrite of the file begins at once and holds back later
    // records.
    sim::Process& process_;
    const Report report_;
    const OnDurable on_durable_;
    const std::string file_;
    const std::string new_file_;  ///< replaces it
    raft::wal::Head head_;        ///< of the file that later records go to
    std::deque<Job> held_;        ///< the current rewrite, and everything that must wait for it
    Writer encoded_;
    PersistId written_;
    PersistId durable_;
    std::uint64_t durable_bytes_ = 0;  ///< in the log file
    std::uint64_t syncing_bytes_ = 0;  ///< its size when the current sync began
    std::uint32_t syncs_ = 0;          ///< of the current file
    bool syncing_ = false;
    bool rewriting_ = false;
    bool failed_ = false;
};

}  // namespace lockstep::world
