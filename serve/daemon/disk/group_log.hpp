#pragma once

#include "core/raft/identity.hpp"
#include "core/raft/log_file.hpp"
#include "core/raft/types.hpp"
#include "serve/daemon/base/metrics.hpp"
#include "serve/daemon/disk/crew.hpp"
#include "serve/daemon/disk/files.hpp"
#include "serve/daemon/disk/log_writer.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::serve {

/// The log of one group: a raft::LogFile on a real disk. If the disk fails, the functions throw a
/// Fatal, and nothing that was not durable before is ever reported as durable.
class GroupLog final : raft::LogFile::Disk, raft::LogFile::Owner {
public:
    /// Reads the log, but changes nothing yet. Throws a Fatal if the log is missing or damaged.
    GroupLog(Crew& crew, Metrics& metrics, const File& folder, const raft::Identity& identity);

    /// Returns what the log contained, once all of that is durable. Call submit() and collect()
    /// until then.
    std::optional<raft::Stored> take_stored();

    /// The requests of one call share a sync.
    void write(std::span<const raft::Persist> requests) { log_.write(requests); }
    /// For a clean stop. Call submit() and collect() until is_closed().
    void close() { log_.close(); }
    bool is_closed() const { return closed_; }
    /// Returns the highest request that has become durable since the last call, or zero.
    PersistId collect();
    /// Hands the work to the crew, unless an earlier batch still runs. Call it once in each turn.
    void submit();

private:
    using Sync = raft::LogFile::Sync;

    bool exists(const std::string& file) override;
    std::vector<std::byte> read(const std::string& file) override;
    void install(const std::string& file, std::span<const std::byte> bytes) override;
    std::uint64_t size(const std::string& file) override { return sizes_[file]; }
    bool append(const std::string& file, std::span<const std::byte> bytes) override;
    bool append_shared(const std::string& file, const Blob& bytes) override;
    bool overwrite(const std::string& file, std::span<const std::byte> bytes) override;
    void truncate(const std::string& file, std::uint64_t size) override;
    void rename(const std::string& from, const std::string& to) override;
    void remove(const std::string& file) override;
    void sync(const std::string& file, Sync purpose) override;
    void sync_folder(Sync purpose) override;

    void on_opened(raft::Stored stored) override { stored_ = std::move(stored); }
    void on_durable(PersistId id, bool) override { durable_ = id; }
    void on_closed() override { closed_ = true; }
    void on_event(const events::Event& event) override;
    void on_failed() override;
    std::uint64_t life() override { return life_; }

    void add_job(std::function<void()> job);
    void end_appends();
    [[noreturn]] void refuse(const std::string& why) const;

    Crew& crew_;
    Metrics& metrics_;
    const File& folder_;
    const std::uint64_t life_;
    raft::LogFile log_;
    std::optional<raft::Stored> stored_;
    PersistId durable_;
    bool closed_ = false;
    std::map<std::string, std::uint64_t> sizes_;  ///< as they will be after all jobs
    std::optional<std::uint64_t> noted_size_;
    std::uint64_t zeros_from_ = 0;  ///< where the padding of the recovered file begins

    std::string appended_to_;
    std::vector<std::byte> appended_;          ///< becomes one write
    std::vector<std::function<void()>> jobs_;  ///< the next batch
    std::vector<Sync> asked_;                  ///< the syncs in `jobs_`
    std::vector<Sync> running_;                ///< the syncs in `batch_`
    std::vector<Blob> shared_;                 ///< keeps bytes alive for jobs
    Batch batch_;
    std::string failure_;

    LogWriter writer_;  ///< only for jobs
};

}  // namespace lockstep::serve
