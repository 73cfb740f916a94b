#include "scenarios/world/raft_log.hpp"

#include "core/raft/log_file.hpp"
#include "properties/audit/log_audit.hpp"
#include "scenarios/world/audited.hpp"
#include "scenarios/world/made_records.hpp"
#include "sim/disk.hpp"

#include <algorithm>
#include <bit>
#include <span>
#include <string_view>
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

    void open(std::optional<raft::Stored> first);
    void write(std::span<const raft::Persist> requests);

    raft::LogFile log;
    std::function<void(raft::Stored)> ready;
    std::function<void()> closed;
    bool ideal = false;
    audit::LogAudit* audit = nullptr;
    Recorder* recorder = nullptr;  ///< for the objections of `audit`
    Recorder* listener = nullptr;  ///< for notes

private:
    using Sync = raft::LogFile::Sync;

    sim::Disk& disk() { return process_.disk(); }
    bool exists(const std::string& file) override { return disk().exists(file); }
    std::vector<std::byte> read(const std::string& file) override { return disk().read(file); }
    void install(const std::string& file, std::span<const std::byte> bytes) override {
        disk().install(file, bytes);
        if (audit != nullptr) audit->on_append(file, bytes, 0);
        if (!ideal) disk().outlive_process(file);
    }
    std::size_t block_size() const override { return block; }
    bool is_ideal() const override { return ideal; }
    std::uint64_t size(const std::string& file) override { return disk().size(file); }
    bool append(const std::string& file, std::span<const std::byte> bytes) override {
        if (!disk().append(file, bytes)) return false;
        if (audit != nullptr && file != log.name()) audit->on_append(file, bytes, 0);
        return true;
    }
    bool overwrite(const std::string& file, std::span<const std::byte> bytes) override {
        if (!disk().overwrite(file, bytes)) return false;
        if (listener != nullptr && listener->keeps_notes())
            if (const std::string step = made_.add_tail(bytes, size(log.name()), log.size(), block);
                !step.empty())
                listener->add_note(process_.id(), {NoteKind::BadRecord, step});
        if (bytes.empty()) disk().outlive_process(file);
        // So a stored seed keeps its timing, whichever of the two files a sync writes.
        if (std::exchange(timed_renames_, renames_) != renames_ || bytes.empty())
            disk().time_like(file, log.name());
        return true;
    }
    void truncate(const std::string& file, std::uint64_t size) override {
        disk().truncate(file, size);
        if (audit != nullptr) audit->on_truncate(file, size);
    }
    void rename(const std::string& from, const std::string& to) override {
        disk().rename(from, to);
        if (audit != nullptr) audit->on_rename(from, to);
        ++renames_;
        synced_ = size(to);  // a file is synced before it is renamed
    }
    void remove(const std::string& file) override {
        disk().remove(file);
        if (audit != nullptr) audit->on_remove(file);
    }
    void sync(const std::string& file, Sync purpose) override {
        if (purpose != Sync::Appended && !ideal) disk().outlive_process(file);
        if (audit != nullptr && purpose == Sync::Appended) return sync_audited(file);
        // With a third capture, std::function would allocate.
        disk().sync(file, [this, purpose](bool ok) { log.on_synced(purpose, ok); });
    }
    void sync_folder(Sync purpose) override {
        disk().sync_dir([this, purpose](bool ok) { log.on_synced(purpose, ok); });
    }

    void on_opened(raft::Stored stored) override {
        if (listener != nullptr && listener->keeps_notes()) made_.begin(stored);
        std::exchange(ready, {})(std::move(stored));
    }
    void on_durable(PersistId id, bool rewritten) override;
    void on_records(std::span<const std::byte> bytes) override {
        if (audit != nullptr) audit->on_append(log.name(), bytes, witnessed_);
    }
    void on_closed() override {
        look_at_disk();
        std::exchange(closed, {})();
    }
    void on_event(const events::Event& event) override;
    void on_failed() override { process_.fail(); }
    std::uint64_t life() override { return process_.life(); }

    // If these were inlined, each append or sync would be slower, also where they are not called.
    [[gnu::noinline]] void sync_audited(const std::string& file);
    [[gnu::noinline]] void look_at_disk();
    std::string_view refusal_of_gap(std::span<const std::byte> durable);
    void note_refusal(std::string_view reason);
    std::optional<std::vector<std::byte>> durable_log();
    std::vector<std::byte> whole_log();

    sim::Process& process_;
    const Report report_;
    const OnDurable on_durable_;
    MadeRecords made_;
    std::uint32_t syncs_ = 0;                     ///< of the current file
    std::optional<std::uint64_t> timed_renames_;  ///< `renames_` at the last write of the tail
    // For the audit.
    std::optional<std::uint64_t> kept_;  ///< the bytes that open() accepts; empty after a refusal
    std::uint64_t renames_ = 0;
    std::uint64_t synced_ = 0;     ///< the disk has confirmed so many bytes of the current file
    std::uint64_t witnessed_ = 0;  ///< `synced_` during write(), and else zero
};

void RaftLog::Adapter::open(std::optional<raft::Stored> first) {
    disk().tear_blocks(ideal ? 0 : block);
    if (audit == nullptr) return log.open(std::move(first));
    if (!exists(log.name())) {
        audit->on_missing();
        return log.open(std::move(first));
    }
    const std::vector<std::byte> found = whole_log();
    audit->on_read(log.name(), found);
    kept_ = found.size();
    const std::vector<std::byte> file = read(log.name());
    const std::vector<std::byte> tail = read(log.tail_name());
    log.open(std::move(first));
    always_audited(*recorder, properties::PropertyId::Audit1, process_.id(), [&] {
        if (kept_) return audit->check_start(*kept_);
        audit::LogAudit::check_refusal(file, read(log.name()));
        audit::LogAudit::check_refusal(tail, read(log.tail_name()));
    });
}

std::vector<std::byte> RaftLog::Adapter::whole_log() {
    std::vector<std::byte> content = read(log.name());
    raft::apply_tail(read(log.tail_name()), content);
    return content;
}

/// What the worst power loss would leave of the log now, unless that is uncertain.
std::optional<std::vector<std::byte>> RaftLog::Adapter::durable_log() {
    auto content = disk().durable_content(log.name());
    const auto tail = disk().durable_content(log.tail_name());
    if (!content || !tail) return std::nullopt;
    raft::apply_tail(*tail, *content);
    return content;
}

void RaftLog::Adapter::note_refusal(std::string_view reason) {
    if (listener != nullptr && !reason.empty())
        listener->add_note(process_.id(), {NoteKind::Refusal,
                                           fmt::format("cannot read its log file: {}", reason),
                                           {},
                                           topic_of(reason)});
}

void RaftLog::Adapter::on_event(const events::Event& event) {
    if (const auto* cut = std::get_if<events::TornTailCut>(&event)) kept_ = cut->offset;
    if (std::holds_alternative<events::StorageRefused>(event)) {
        kept_.reset();
        note_refusal(log.refusal());
    }
    report_(event);
}

/// Only records that join the log during this call count as witnesses. A record that waits for a
/// rewrite is encoded now and appended later, so it does not show the syncs in between.
void RaftLog::Adapter::write(std::span<const raft::Persist> requests) {
    if (listener != nullptr && listener->keeps_notes())
        for (const raft::Persist& request : requests)
            if (const std::string step = made_.add(request); !step.empty())
                listener->add_note(process_.id(),
                                   {NoteKind::BadRecord, step, {}, topic_of(made_.reason())});
    witnessed_ = synced_;
    log.write(requests);
    witnessed_ = 0;
}

void RaftLog::Adapter::sync_audited(const std::string& file) {
    disk().sync(file, [this, bytes = log.size(), renames = renames_](bool ok) {
        if (ok && renames == renames_) synced_ = bytes;  // unless the file has been replaced
        log.on_synced(Sync::Appended, ok);
    });
}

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
    const auto content = durable_log();
    if (!content || log.failed()) return;
    const raft::wal::Promises found = raft::wal::promises(*content);
    const std::string_view refusal =
        found.refused ? raft::wal::recover(*content).reason : refusal_of_gap(*content);
    note_refusal(refusal);
    report_(events::WouldRecover{found.hard.term, found.hard.vote, found.last_index,
                                 found.last_term, found.refused || !refusal.empty()});
}

/// A power loss may keep a later page of the unsynced records, and lose an earlier one.
std::string_view RaftLog::Adapter::refusal_of_gap(std::span<const std::byte> durable) {
    if (syncs_ != first_look || log.rewriting() || log.size() <= durable.size()) return {};
    std::vector<std::byte> file = whole_log();
    if (file.size() <= durable.size()) return {};
    if (!std::ranges::equal(durable, std::span(file).first(durable.size()))) return {};
    file[durable.size()] = ~file[durable.size()];
    return raft::wal::promises(file).refused ? raft::wal::recover(file).reason : "";
}

RaftLog::RaftLog(sim::Process& process, Report report, OnDurable on_durable,
                 const raft::Identity& identity)
    : adapter_(
          std::make_unique<Adapter>(process, std::move(report), std::move(on_durable), identity)) {}

RaftLog::~RaftLog() = default;

void RaftLog::audit_with(audit::LogAudit& audit, Recorder& recorder) {
    adapter_->audit = &audit;
    adapter_->recorder = &recorder;
}

void RaftLog::use_ideal_disk() {
    adapter_->ideal = true;
}

void RaftLog::open(std::function<void(raft::Stored)> ready) {
    open(std::move(ready), raft::Stored());
}

void RaftLog::open(std::function<void(raft::Stored)> ready, std::optional<raft::Stored> first) {
    adapter_->ready = std::move(ready);
    adapter_->open(std::move(first));
}

void RaftLog::close(std::function<void()> closed) {
    adapter_->closed = std::move(closed);
    adapter_->log.close();
}

void RaftLog::explain_to(Recorder& recorder) {
    adapter_->listener = &recorder;
}

const std::string& RaftLog::file() const {
    return adapter_->log.name();
}

void RaftLog::write(std::span<const raft::Persist> requests) {
    adapter_->write(requests);
}

bool RaftLog::failed() const {
    return adapter_->log.failed();
}

}  // namespace lockstep::world
