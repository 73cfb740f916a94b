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
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace lockstep::audit {
class LogAudit;
}

namespace lockstep::world {

class Recorder;

/// The log file of a Raft replica, on the disk of its process. Carries out the replica's requests
/// to the disk (raft::Persist), and reads the file after a restart. core/raft/log_file.hpp has the
/// logic, and core/raft/wal.hpp the format.
///
/// Reports StorageRefused, LogMissing, TornTailCut, StorageFailed and WouldRecover. If the disk
/// fails, the process ends itself (sim::Process::fail). Its next life then reads what is really on
/// the disk.
class RaftLog {
public:
    using Report = std::function<void(const events::Event&)>;
    using OnDurable = std::function<void(PersistId)>;

    /// Real blocks have 4 KiB. Smaller ones are quicker to copy, and short logs fill more of them.
    static constexpr std::size_t block = 512;

    /// `on_durable` is called when a request and all earlier ones are durable. Pass this to the
    /// replica as raft::Persisted.
    RaftLog(sim::Process& process, Report report, OnDurable on_durable)
        : RaftLog(process, std::move(report), std::move(on_durable), {0, process.id()}) {}
    RaftLog(sim::Process& process, Report report, OnDurable on_durable,
            const raft::Identity& identity);
    ~RaftLog();
    RaftLog(const RaftLog&) = delete;
    RaftLog& operator=(const RaftLog&) = delete;

    /// For models of other products: the disk tears no synced block, and what a failed sync has
    /// lost does not stay in the cache. Call this before open().
    void use_ideal_disk();
    /// Each life of the process must pass the same audit, before open().
    void audit_with(audit::LogAudit& audit, Recorder& recorder);
    /// If the recorder keeps notes, it learns why recovery refuses the file, and which step made
    /// the refused record. Call this before open().
    void explain_to(Recorder& recorder);
    /// Reads the file. Calls `ready` when everything that was read is durable. Never calls it if
    /// the file is refused because it is damaged. Call this once, at the start of the process.
    void open(std::function<void(raft::Stored)> ready);
    /// The same, but a missing file is created with `first`. Without that, it is reported.
    void open(std::function<void(raft::Stored)> ready, std::optional<raft::Stored> first);
    /// See raft::LogFile::close. Call this at most once.
    void close(std::function<void()> closed);
    const std::string& file() const;
    void write(std::span<const raft::Persist> requests);
    /// True after the disk has failed. The process must then do nothing until it restarts.
    bool failed() const;

private:
    class Adapter;
    std::unique_ptr<Adapter> adapter_;
};

}  // namespace lockstep::world
