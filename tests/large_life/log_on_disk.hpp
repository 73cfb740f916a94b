#pragma once

#include "core/raft/log_file.hpp"

#include <cstdio>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace lockstep::large_life {

/// The real raft::LogFile of one replica, in temporary files, so that its bytes are not on the
/// heap.
class LogOnDisk final : raft::LogFile::Disk, raft::LogFile::Owner {
public:
    explicit LogOnDisk(const raft::Identity& identity) : identity_(identity) {}

    /// Begins a life of the process. A new disk gets the content `first`.
    raft::Stored open(const raft::Stored& first);
    void write(const raft::Persist& request) { log_->write({&request, 1}); }
    /// Finishes all syncs. Returns the newest request that has become durable, or zero.
    PersistId finish_syncs();

private:
    struct Close {
        void operator()(std::FILE* file) const { (void)std::fclose(file); }
    };

    bool exists(const std::string& file) override { return files_.contains(file); }
    std::vector<std::byte> read(const std::string& file) override;
    void install(const std::string& file, std::span<const std::byte> bytes) override {
        append(file, bytes);
    }
    std::uint64_t size(const std::string& file) override;
    bool append(const std::string& file, std::span<const std::byte> bytes) override;
    void truncate(const std::string& file, std::uint64_t size) override;
    void rename(const std::string& from, const std::string& to) override;
    void remove(const std::string& file) override { files_.erase(file); }
    void sync(const std::string& /*file*/, raft::LogFile::Sync purpose) override {
        syncs_.push_back(purpose);
    }
    void sync_folder(raft::LogFile::Sync purpose) override { syncs_.push_back(purpose); }

    void on_opened(raft::Stored stored) override { opened_ = std::move(stored); }
    void on_durable(PersistId id, bool /*rewritten*/) override { durable_ = id; }
    void on_event(const events::Event& /*event*/) override {}
    void on_failed() override;
    std::uint64_t life() override { return lives_; }

    int descriptor_of(const std::string& file) const;

    const raft::Identity identity_;
    std::map<std::string, std::unique_ptr<std::FILE, Close>> files_;
    std::deque<raft::LogFile::Sync> syncs_;
    std::unique_ptr<raft::LogFile> log_;
    std::optional<raft::Stored> opened_;
    PersistId durable_;
    std::uint64_t lives_ = 0;
};

}  // namespace lockstep::large_life
