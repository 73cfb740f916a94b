#include "scenarios/world/raft_log.hpp"

#include "core/raft/log_file.hpp"
#include "sim/disk.hpp"

#include <algorithm>
#include <bit>
#include <span>
#include <utility>
#include <vector>

namespace lockstep::world {
namespace {

// look_at_disk reads the whole log, which is slow. So it runs only while the log is short: after
// the 8th, the 16th and the 32nd sync of a file, and while the file is replaced.
constexpr std::uint32_t first_look = 8;
constexpr std::uint32_t last_look = 32;
constexpr std::uint64_t short_log = 16'384;  ///< bytes

}  // namespace

/// Connects a raft::LogFile with the simulated disk.
class RaftLog::Adapter final : raft::LogFile::Disk, raft::LogFile::Owner {
public:
    Adapter(sim::Process& process, Report report, OnDurable on_durable,
            const raft::Identity& identity)
        : log(*this, *this, identity),
          process_(process),
          report_(std::move(report)),
          on_durable_(std::move(on_durable)) {}

    raft::LogFile log;
    std::function<void(raft::Stored)> ready;
    bool caches_lost_writes = true;

private:
    using Sync = raft::LogFile::Sync;

    sim::Disk& disk() { return process_.disk(); }
    bool exists(const std::string& file) override { return disk().exists(file); }
    std::vector<std::byte> read(const std::string& file) override { return disk().read(file); }
    void install(const std::string& file, std::span<const std::byte> bytes) override {
        disk().install(file, bytes);
        if (caches_lost_writes) disk().outlive_process(file);
    }
    bool may_cache_lost_writes() const override { return caches_lost_writes; }
    std::uint64_t size(const std::string& file) override { return disk().size(file); }
    bool append(const std::string& file, std::span<const std::byte> bytes) override {
        return disk().append(file, bytes);
    }
    void truncate(const std::string& file, std::uint64_t size) override {
        disk().truncate(file, size);
    }
    void rename(const std::string& from, const std::string& to) override {
        disk().rename(from, to);
    }
    void remove(const std::string& file) override { disk().remove(file); }
    void sync(const std::string& file, Sync purpose) override {
        if (purpose != Sync::Appended && caches_lost_writes) disk().outlive_process(file);
        // With a third capture, std::function would allocate.
        disk().sync(file, [this, purpose](bool ok) { log.on_synced(purpose, ok); });
    }
    void sync_folder(Sync purpose) override {
        disk().sync_dir([this, purpose](bool ok) { log.on_synced(purpose, ok); });
    }

    void on_opened(raft::Stored stored) override { std::exchange(ready, {})(std::move(stored)); }
    void on_durable(PersistId id, bool rewritten) override;
    void on_event(const events::Event& event) override { report_(event); }
    void on_failed() override { process_.fail(); }
    std::uint64_t life() override { return process_.life(); }

    void look_at_disk();
    bool refuses_gap(std::span<const std::byte> durable);

    sim::Process& process_;
    const Report report_;
    const OnDurable on_durable_;
    std::uint32_t syncs_ = 0;  ///< of the current file
};

void RaftLog::Adapter::on_durable(PersistId id, bool rewritten) {
    on_durable_(id);
    syncs_ = rewritten ? 0 : syncs_ + 1;
    const bool due = syncs_ >= first_look && syncs_ <= last_look && std::has_single_bit(syncs_);
    const bool replaced = log.rewriting() && disk().durable_size(log.name()) <= short_log;
    if (rewritten || replaced || due) look_at_disk();
}

/// Reports what the server would recover from the disk now. This catches a server that answers
/// before its data is durable, without a crash at the right moment.
void RaftLog::Adapter::look_at_disk() {
    const auto content = disk().durable_content(log.name());
    if (!content || log.failed()) return;
    const raft::wal::Promises found = raft::wal::promises(*content);
    report_(events::WouldRecover{found.hard.term, found.hard.vote, found.last_index,
                                 found.last_term, found.refused || refuses_gap(*content)});
}

/// A power loss may keep a later page of the unsynced records, and lose an earlier one.
bool RaftLog::Adapter::refuses_gap(std::span<const std::byte> durable) {
    if (syncs_ != first_look || log.rewriting() || disk().size(log.name()) <= durable.size())
        return false;
    std::vector<std::byte> file = disk().read(log.name());
    if (!std::ranges::equal(durable, std::span(file).first(durable.size()))) return false;
    file[durable.size()] = ~file[durable.size()];
    return raft::wal::promises(file).refused;
}

RaftLog::RaftLog(sim::Process& process, Report report, OnDurable on_durable,
                 const raft::Identity& identity)
    : adapter_(
          std::make_unique<Adapter>(process, std::move(report), std::move(on_durable), identity)) {}

RaftLog::~RaftLog() = default;

void RaftLog::forget_lost_writes() {
    adapter_->caches_lost_writes = false;
}

void RaftLog::open(std::function<void(raft::Stored)> ready) {
    open(std::move(ready), raft::Stored());
}

void RaftLog::open(std::function<void(raft::Stored)> ready, std::optional<raft::Stored> first) {
    adapter_->ready = std::move(ready);
    adapter_->log.open(std::move(first));
}

std::string RaftLog::refusal_of(std::span<const std::byte> content) const {
    return adapter_->log.refusal_of(content);
}

const std::string& RaftLog::file() const {
    return adapter_->log.name();
}

void RaftLog::write(std::span<const raft::Persist> requests) {
    adapter_->log.write(requests);
}

bool RaftLog::failed() const {
    return adapter_->log.failed();
}

}  // namespace lockstep::world
