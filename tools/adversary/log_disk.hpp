#pragma once

#include "core/raft/log_file.hpp"
#include "scenarios/world/made_records.hpp"
#include "tools/adversary/stage.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace lockstep::adversary::kinds {
inline const Promise log_would_be_damaged{
    Raft7, "log-would-be-damaged", harms::stays_down,
    "a server that leaves something on its disk which its own recovery refuses"};
}  // namespace lockstep::adversary::kinds

namespace lockstep::adversary {

/// The real raft::LogFile of one replica, on a disk that finishes a sync only when it is told to.
class LogDisk final : raft::LogFile::Disk, raft::LogFile::Owner {
public:
    LogDisk(Stage& stage, const raft::Identity& identity) : stage_(stage), identity_(identity) {}

    /// Begins a life of the process. A new disk gets the content `first`.
    void open(const raft::Stored& first);
    void write(std::span<const raft::Persist> requests);
    std::size_t open_syncs() const { return syncs_.size(); }
    void finish_sync(std::size_t which);
    /// The data stays in the page cache. Returns false if the process must stop.
    bool fail_sync(std::size_t which);
    bool is_of_append(std::size_t which) const {
        return syncs_[which].purpose == raft::LogFile::Sync::Appended;
    }
    /// Ends the life of the process. The page cache stays.
    void kill();
    /// Any sector that is being written, and any rename without a sync, may be lost. Call kill()
    /// first.
    void lose_power(Choices& choices);

    /// What a power loss could leave now if it took each sector that is being written. There are
    /// two results while a rename is not durable.
    std::span<const raft::wal::Promises> at_worst();

    /// Names a torn record that the server has kept, or else what is not synced yet.
    Clue clue() const { return clue(true); }
    /// The same for a result of at_worst(). If that has the new names, the folder is not to blame.
    Clue clue_of(const raft::wal::Promises& left) const {
        return clue(at_worst_.size() < 2 || &left != &at_worst_.back());
    }
    /// Checks that recovery accepts this result of at_worst().
    void check_accepted(const raft::wal::Promises& left);

    const raft::Identity& identity() const { return identity_; }
    /// The log as one file, with the records that are only in its tail or in memory.
    std::span<const std::byte> content() const;
    /// How many bytes of the file were synced before its last record was made. Recovery can tell
    /// damage to these bytes from a crash during a write.
    std::size_t witnessed_bytes() const { return find(log_->name())->witnessed; }
    /// Puts this log file on a new disk, and returns false if the server refuses it.
    bool starts_with(std::span<const std::byte> file);

    std::optional<raft::Stored> opened;  ///< the owner takes this and the next
    PersistId durable;

private:
    struct File {
        std::vector<std::byte> bytes;
        std::size_t synced = 0;
        std::size_t witnessed = 0;
        std::vector<std::byte> records{};  ///< of a log that has grown: see content()
        std::size_t confirmed = 0;  ///< the bytes of `records` that syncs of either file covered
        std::optional<std::uint64_t> torn_at{};  ///< a torn record that a restart has left in it
        Moment appended_behind_tear{};
    };
    using Folder = std::map<std::string, File*>;
    struct OpenSync {
        raft::LogFile::Sync purpose;
        File* file;  ///< null for the folder
        std::size_t size = 0;
        Folder folder{};
        File* log = nullptr;  ///< only for a sync of records, like the next
        std::size_t log_size = 0;
    };

    bool exists(const std::string& file) override { return folder_.contains(file); }
    std::vector<std::byte> read(const std::string& file) override { return find(file)->bytes; }
    void install(const std::string& file, std::span<const std::byte> bytes) override;
    std::uint64_t size(const std::string& file) override { return find(file)->bytes.size(); }
    bool append(const std::string& file, std::span<const std::byte> bytes) override;
    std::size_t block_size() const override;
    bool overwrite(const std::string& file, std::span<const std::byte> bytes) override;
    void truncate(const std::string& file, std::uint64_t size) override;
    void rename(const std::string& from, const std::string& to) override;
    void remove(const std::string& file) override;
    void sync(const std::string& file, raft::LogFile::Sync purpose) override;
    void sync_folder(raft::LogFile::Sync purpose) override;

    void on_opened(raft::Stored stored) override;
    void on_durable(PersistId id, bool /*rewritten*/) override { durable = id; }
    void on_records(std::span<const std::byte> bytes) override;
    void on_event(const events::Event& event) override;
    void on_failed() override { refused_ = true; }
    std::uint64_t life() override { return lives_; }

    void begin_life(const raft::Stored& first);
    File* find(const std::string& file) const;
    void add_safe_tail(const Folder& folder, std::vector<std::byte>& log) const;
    std::vector<std::byte> worst_log(const Folder& folder) const;
    void check_torn();
    Clue clue(bool can_folder_matter) const;
    Clue clue_of_refusal(std::string_view reason, bool can_folder_matter) const;

    Stage& stage_;
    const raft::Identity identity_;
    std::deque<File> files_;  ///< also those that have lost their names
    Folder folder_;
    Folder synced_folder_;
    std::vector<OpenSync> syncs_;
    std::unique_ptr<raft::LogFile> log_;
    std::uint64_t lives_ = 0;
    bool refused_ = false;
    world::MadeRecords made_;
    Moment made_refused_record_{};
    Clue wrong_tail_;
    std::optional<std::uint64_t> found_tear_;    ///< by the recovery of this life
    std::vector<raft::wal::Promises> at_worst_;  ///< empty: not known since the last change
};

}  // namespace lockstep::adversary
