#pragma once

#include "core/raft/log_file.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::log_machine {

using raft::LogFile;
using Bytes = std::vector<std::byte>;

inline constexpr raft::Identity identity{7, NodeId(1), 0, 1};

/// A replica's log on a disk that keeps only what a finished sync has covered, and that destroys
/// each block that is being written.
class Machine final : LogFile::Disk, LogFile::Owner {
public:
    explicit Machine(std::size_t block = 64) : block_(block) {
        stored.hard.term = Term(1);
        log.open(stored);
    }

    void append_entry() {
        raft::Persist persist;
        persist.entries = {{last().next(), Term(1), Blob()}};
        stored.entries.push_back(persist.entries.front());
        write(std::move(persist));
    }
    /// Without `compacts`, the snapshot comes from a leader.
    void take_snapshot(bool compacts, std::size_t size) {
        const LogIndex index = compacts ? last() : last().next();
        stored.snapshot = {index, Term(1), 0, 0, Blob::copy_of(Bytes(size, std::byte{7}))};
        stored.entries.clear();
        write({{}, true, true, stored.hard, {}, {}, stored.snapshot, size > 8 ? 8U : 0U, compacts});
    }
    void end_sync(std::size_t place) {
        const Open open = syncs[place];
        syncs.erase(syncs.begin() + static_cast<std::ptrdiff_t>(place));
        if (open.file < 0) durable_names_ = open.names;
        if (open.file >= 0) durable_[open.file] = open.content;
        log.on_synced(open.purpose, true);
    }
    /// What a loss of power leaves of a file, if it keeps the folder's changes or not.
    Bytes left_of(const std::string& name, bool renamed) {
        const auto& names = renamed ? names_ : durable_names_;
        if (!names.contains(name)) return {};
        Bytes left = durable_[names.at(name)];
        const Bytes& cached = cached_[names.at(name)];
        if (left == cached) return left;
        const auto same = std::ranges::mismatch(left, cached).in1 - left.begin();
        std::fill(left.begin() + same - same % static_cast<std::ptrdiff_t>(block_), left.end(),
                  std::byte{0xee});
        return left;
    }
    raft::wal::Recovery recovered(bool renamed) {
        Bytes file = left_of("log", renamed);
        raft::apply_tail(left_of("log.tail", renamed), file);
        return raft::wal::recover_own(file, identity);
    }
    LogIndex last() const { return LogIndex(stored.snapshot.index.value + stored.entries.size()); }

    struct Open {
        LogFile::Sync purpose;
        int file;  ///< negative for the folder
        std::map<std::string, int> names;
        Bytes content;
    };
    raft::Stored stored;
    std::vector<Open> syncs;
    LogIndex confirmed;
    bool closed = false;
    LogFile log{*this, *this, identity};

private:
    void write(raft::Persist persist) {
        lasts_.push_back(last());
        persist.id = PersistId(lasts_.size());
        log.write(std::span(&persist, 1));
    }
    Bytes& content(const std::string& file) {
        if (!names_.contains(file)) names_[file] = static_cast<int>(cached_.size());
        return cached_[names_[file]];
    }
    bool exists(const std::string& file) override { return names_.contains(file); }
    Bytes read(const std::string& file) override { return content(file); }
    void install(const std::string& file, std::span<const std::byte> bytes) override {
        append(file, bytes);
        durable_ = cached_;
        durable_names_ = names_;
    }
    std::uint64_t size(const std::string& file) override { return content(file).size(); }
    bool append(const std::string& file, std::span<const std::byte> bytes) override {
        content(file).append_range(bytes);
        return true;
    }
    void truncate(const std::string& file, std::uint64_t size) override {
        content(file).resize(size);
    }
    void rename(const std::string& from, const std::string& to) override {
        names_[to] = names_.extract(from).mapped();
    }
    void remove(const std::string& file) override { names_.erase(file); }
    void sync(const std::string& file, LogFile::Sync purpose) override {
        syncs.push_back({purpose, names_.at(file), {}, content(file)});
    }
    void sync_folder(LogFile::Sync purpose) override { syncs.push_back({purpose, -1, names_, {}}); }
    void on_opened(raft::Stored /*stored*/) override {}
    void on_durable(PersistId id, bool /*rewritten*/) override {
        confirmed = lasts_.at(id.value - 1);
    }
    void on_event(const events::Event& /*event*/) override { FAIL("the disk works"); }
    void on_closed() override { closed = true; }
    std::size_t block_size() const override { return block_; }
    void on_failed() override {}
    std::uint64_t life() override { return 1; }

    std::size_t block_;
    std::map<std::string, int> names_;
    std::map<std::string, int> durable_names_;
    std::map<int, Bytes> cached_;
    std::map<int, Bytes> durable_;
    std::vector<LogIndex> lasts_;  ///< after each request
};

}  // namespace lockstep::test::log_machine
