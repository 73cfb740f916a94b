#include "core/base/prng.hpp"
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

namespace lockstep::test::compaction {
namespace {

using raft::LogFile;
using Bytes = std::vector<std::byte>;

constexpr raft::Identity identity{7, NodeId(1), 0, 1};

/// A replica's log on a disk that keeps only what a finished sync has covered.
class Machine final : LogFile::Disk, LogFile::Owner {
public:
    Machine() {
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
        if (open.file < 0) durable_name_ = open.named;
        if (open.file >= 0) durable_[open.file] = open.content;
        log.on_synced(open.purpose, true);
    }
    /// What a loss of power leaves, if it keeps the file's new name or not.
    raft::wal::Recovery recovered(bool renamed) {
        return raft::wal::recover_own(durable_[renamed ? names_.at("log") : durable_name_],
                                      identity);
    }
    LogIndex last() const { return LogIndex(stored.snapshot.index.value + stored.entries.size()); }

    struct Open {
        LogFile::Sync purpose;
        int file;  ///< negative for the folder
        int named;
        Bytes content;
    };
    raft::Stored stored;
    std::vector<Open> syncs;
    LogIndex confirmed;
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
    }
    std::uint64_t size(const std::string& file) override { return content(file).size(); }
    bool append(const std::string& file, std::span<const std::byte> bytes) override {
        content(file).insert(content(file).end(), bytes.begin(), bytes.end());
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
        syncs.push_back({purpose, names_.at(file), 0, content(file)});
    }
    void sync_folder(LogFile::Sync purpose) override {
        syncs.push_back({purpose, -1, names_.at("log"), {}});
    }
    void on_opened(raft::Stored /*stored*/) override {}
    void on_durable(PersistId id, bool /*rewritten*/) override {
        confirmed = lasts_.at(id.value - 1);
    }
    void on_event(const events::Event& /*event*/) override { FAIL("the disk works"); }
    void on_failed() override {}
    std::uint64_t life() override { return 1; }

    std::map<std::string, int> names_;
    int durable_name_ = 0;
    std::map<int, Bytes> cached_;
    std::map<int, Bytes> durable_;
    std::vector<LogIndex> lasts_;  ///< after each request
};

}  // namespace

TEST_CASE("wal: the parts of a file are the file") {
    const std::size_t size = GENERATE(1U, 200U, 5'000U);
    raft::Persist persist;
    persist.hard = {Term(3), NodeId(2)};
    persist.snapshot = {LogIndex(9), Term(2), 4, 5, Blob::copy_of(Bytes(size, std::byte{7}))};
    persist.entries = {{LogIndex(10), Term(3), Blob()}};
    Writer file;
    raft::wal::encode_file({identity, 99}, persist.hard, persist.snapshot, persist.entries, file);
    auto parts = raft::wal::encode_parts({identity, 99}, persist);
    parts.before.raw(parts.state.bytes());
    parts.before.raw(parts.after.bytes());
    CHECK(std::ranges::equal(parts.before.bytes(), file.bytes()));
}

TEST_CASE("wal: records become durable while a large compaction is written") {
    Machine machine;
    machine.append_entry();
    machine.take_snapshot(true, 100);
    machine.append_entry();
    const auto of_records = [&] {
        return std::ranges::find(machine.syncs, LogFile::Sync::Appended, &Machine::Open::purpose);
    };
    while (of_records() != machine.syncs.end())
        machine.end_sync(static_cast<std::size_t>(of_records() - machine.syncs.begin()));
    CHECK(machine.confirmed == LogIndex(2));
    CHECK_FALSE(machine.recovered(true).stored.snapshot.index);

    while (!machine.syncs.empty()) machine.end_sync(0);
    CHECK(machine.recovered(false).stored.snapshot.state == machine.stored.snapshot.state);
    CHECK(machine.recovered(false).stored.entries.size() == 1);
}

TEST_CASE("wal: no loss of power during large rewrites takes a confirmed entry") {
    for (std::uint64_t seed = 1; seed <= 200; ++seed) {
        CAPTURE(seed);
        Prng prng(seed);
        Machine machine;
        machine.append_entry();
        for (int step = 0; step < 80 || !machine.syncs.empty(); ++step) {
            const std::uint64_t kind = step < 80 ? prng.below(16) : 15;
            if (kind < 2)
                machine.take_snapshot(prng.below(4) > 0, prng.below(40));
            else if (kind < 6)
                machine.append_entry();
            else if (!machine.syncs.empty())
                machine.end_sync(prng.below(machine.syncs.size()));
            const auto found = machine.recovered(prng.below(2) == 0);
            const std::uint64_t last =
                found.stored.snapshot.index.value + found.stored.entries.size();
            if (found.refused || found.torn || last < machine.confirmed.value) FAIL(step);
        }
        REQUIRE(machine.confirmed == machine.last());
    }
}

}  // namespace lockstep::test::compaction
