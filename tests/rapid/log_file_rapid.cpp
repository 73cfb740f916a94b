#include "core/base/assert.hpp"
#include "core/raft/log_file.hpp"
#include "tests/rapid/luck.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace lockstep::test::log_file {
namespace {

using raft::LogFile;
using Bytes = std::vector<std::byte>;
using Files = std::map<std::string, Bytes>;

/// One life of a process: its files in memory, and what its LogFile has told it.
class Life final : LogFile::Disk, LogFile::Owner {
public:
    Life(Files kept, const raft::Identity& identity)
        : files(std::move(kept)), log(*this, *this, identity) {}

    void end_sync(Luck& luck, bool ok = true) {
        LOCKSTEP_ASSERT(++ended_ < 100, "a log would never stop syncing");
        std::swap(syncs[luck.below(syncs.size())], syncs.back());
        const LogFile::Sync purpose = syncs.back();
        syncs.pop_back();
        log.on_synced(purpose, ok);
    }
    void settle(Luck& luck) {
        while (!syncs.empty()) end_sync(luck);
    }

    Bytes whole_log() const {
        Bytes content = files.at(log.name());
        raft::apply_tail(files.at(log.tail_name()), content);
        return content;
    }

    Files files;
    LogFile log;
    std::vector<LogFile::Sync> syncs;  ///< that have not ended
    std::optional<Term> opened;        ///< the term that the file had
    PersistId durable;
    bool full = false;
    int refusals = 0;
    int failures = 0;
    int reported = 0;  ///< of these failures

private:
    bool exists(const std::string& file) override { return files.contains(file); }
    Bytes read(const std::string& file) override { return files.at(file); }
    void install(const std::string& file, std::span<const std::byte> bytes) override {
        append(file, bytes);
    }
    std::uint64_t size(const std::string& file) override { return files.at(file).size(); }
    bool append(const std::string& file, std::span<const std::byte> bytes) override {
        if (!full) files[file].append_range(bytes);
        return !full;
    }
    void truncate(const std::string& file, std::uint64_t size) override {
        files.at(file).resize(size);
    }
    void rename(const std::string& from, const std::string& to) override {
        files[to] = std::move(files.extract(from).mapped());
    }
    void remove(const std::string& file) override { files.erase(file); }
    void sync(const std::string&, LogFile::Sync purpose) override { syncs.push_back(purpose); }
    void sync_folder(LogFile::Sync purpose) override { syncs.push_back(purpose); }

    std::size_t block_size() const override { return 32; }

    void on_opened(raft::Stored stored) override { opened = stored.hard.term; }
    void on_durable(PersistId id, bool /*rewritten*/) override {
        const Term stored = raft::wal::promises(whole_log()).hard.term;
        LOCKSTEP_ASSERT(id > durable && stored.value >= id.value,
                        "a log would call write {} durable twice, or before it has it", id.value);
        durable = id;
    }
    void on_event(const events::Event& event) override {
        refusals += std::holds_alternative<events::StorageRefused>(event) ? 1 : 0;
        reported += std::holds_alternative<events::StorageFailed>(event) ? 1 : 0;
    }
    void on_failed() override { ++failures; }
    std::uint64_t life() override { return 1; }

    int ended_ = 0;  ///< syncs
};

/// Write number n stores term n.
void write_term(Life& life, std::uint64_t number, bool rewrite) {
    const raft::Persist persist{PersistId(number), rewrite, true, {Term(number), {}}, {}, {}, {}};
    life.log.write(std::span(&persist, 1));
}

/// Returns the number of the last write.
std::uint64_t write_some(Life& life, Luck& luck) {
    std::uint64_t last = life.opened.value_or(Term()).value;
    for (std::uint64_t left = luck.below(8); left > 0; --left) {
        write_term(life, ++last, luck.below(3) == 0);
        while (!life.syncs.empty() && luck.below(3) == 0) life.end_sync(luck);
    }
    return last;
}

/// Each record says how much of the file was durable before it. So damage there is no torn write.
void check_damage(Life& life, std::uint64_t last, const raft::Identity& identity, Luck& luck) {
    const std::size_t durable = life.whole_log().size();
    write_term(life, last + 1, false);
    Life next({{life.log.name(), life.whole_log()}}, identity);
    next.files.at(life.log.name()).at(durable - 1 - luck.below(8)) ^= std::byte{1};
    const Files damaged = next.files;
    next.log.open({});
    next.settle(luck);
    LOCKSTEP_ASSERT(next.refusals == 1 && !next.opened && next.files == damaged,
                    "a server would use or change a log that is damaged before byte {}", durable);
}

/// The tail begins in the last block that the log file had, so no crash explains a shorter file.
void check_cut(Life& life, std::uint64_t last, const raft::Identity& identity, Luck& luck) {
    const std::size_t size = life.whole_log().size();
    for (std::uint64_t more = 1; more <= 6; ++more) {
        write_term(life, last + more, false);
        life.settle(luck);
    }
    Life next(life.files, identity);
    next.files.at(life.log.name()).resize(size);
    next.log.open({});
    next.settle(luck);
    LOCKSTEP_ASSERT(next.refusals == 1 && !next.opened,
                    "a server would use a log file that is cut to {} bytes", size);
}

void check_failure(Life& life, std::uint64_t last, Luck& luck) {
    life.full = luck.below(2) == 0;
    if (life.full) life.settle(luck);
    if (!life.log.failed()) write_term(life, last + 1, luck.below(2) == 0);
    while (!life.syncs.empty()) life.end_sync(luck, false);
    LOCKSTEP_ASSERT(
        life.failures == 1 && life.reported == 1 && life.log.failed() && life.durable.value <= last,
        "a failed disk would be reported {} times", life.failures);
}

}  // namespace

/// Syncs end in any order or fail. Then the file is damaged, and opened again.
void play_log_file(Luck& luck) {
    const auto group = static_cast<std::uint32_t>(luck.below(2));
    const raft::Identity identity{7, NodeId(1), group, group + 1};
    Life first({}, identity);
    first.log.open(raft::Stored());
    const std::uint64_t stored = write_some(first, luck);
    first.settle(luck);
    const bool named =
        first.files.size() == 2 && first.files.contains(group == 0 ? "log" : "log-1");
    LOCKSTEP_ASSERT(named && first.durable.value == stored,
                    "a log would not store {} writes under its name", stored);

    Life second(first.files, identity);
    if (luck.below(2) == 0) second.files[first.log.name()].push_back(std::byte{0});
    if (luck.below(2) == 0) second.files[first.log.name() + ".new"].push_back(std::byte{0});
    second.log.open({});
    second.settle(luck);
    LOCKSTEP_ASSERT(second.opened == Term(stored) && second.files.size() == 2 &&
                        second.files.at(first.log.name()) == first.whole_log(),
                    "a restart after {} writes would lose some, or keep a torn one", stored);
    const std::uint64_t last = write_some(second, luck);
    if (luck.below(2) == 0) return check_failure(second, last, luck);
    second.settle(luck);
    (luck.below(2) == 0 ? check_damage : check_cut)(second, last, identity, luck);
}

TEST_CASE("log-file: it keeps what it calls durable, and refuses damage") {
    check_with_luck(1000, play_log_file);
}

}  // namespace lockstep::test::log_file
