// The files in tests/released/log-* were written by wal::encode_* of those releases.
//
// appended.log and compacted.log belong to a sole server::Server, without and with a snapshot. In
// the end, session 2 holds lock 1 with token 6, and session 3 waits for it. Lock 2 is delayed,
// because its holder has expired. Session 17 holds lock 4. Locks 3 and 5 were released.
// own-commands.log belongs to another state machine, and has a truncation.
#include "core/lock/first_layout.hpp"

#include "core/raft/wal.hpp"
#include "core/server/server.hpp"
#include "tests/support/catch.hpp"
#include "tests/support/places.hpp"

#include <cstddef>
#include <cstdint>
#include <fstream>
#include <iterator>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace lockstep::test::first_layout {
namespace {

using Bytes = std::vector<std::byte>;
namespace wal = raft::wal;

Bytes released(const std::string& name) {
    std::ifstream in(std::string(places::test_dir) + "/released/" + name, std::ios::binary);
    const std::string text(std::istreambuf_iterator<char>(in), {});
    REQUIRE_FALSE(text.empty());
    const auto bytes = std::as_bytes(std::span(text));
    return {bytes.begin(), bytes.end()};
}

std::vector<std::string> commands_in(const raft::Stored& stored) {
    std::vector<std::string> commands;
    commands.reserve(stored.entries.size());
    for (const raft::Entry& entry : stored.entries) commands.emplace_back(entry.command.text());
    return commands;
}

/// A program written against 157646f: it recovers its file, and appends to it.
class OldProgram {
public:
    OldProgram(Bytes bytes, std::uint64_t snapshot_every)
        : file(std::move(bytes)),
          server(config(snapshot_every), wal::recover(file).stored, Prng(1), now_, effects_) {
        REQUIRE_FALSE(wal::recover(file).refused);
        while (!server.serves()) {
            now_ = server.wake_at();
            step(server::Tick{});
        }
    }

    void step(server::Input input) {
        server.step(std::move(input), now_, effects_);
        while (!effects_.persist.empty()) {
            const std::vector<raft::Persist> requests = std::exchange(effects_.persist, {});
            for (const raft::Persist& persist : requests) store(persist);
            server.step(server::Persisted{requests.back().id}, now_, effects_);
        }
    }

    Bytes file;

private:
    static server::Config config(std::uint64_t snapshot_every) {
        server::Config made;
        made.raft.self = NodeId(1);
        made.raft.members = {NodeId(1)};
        made.snapshot_every = snapshot_every;
        return made;
    }
    void store(const raft::Persist& persist) {
        Writer out;
        if (persist.rewrite) {
            file.clear();
            wal::encode_file(persist.hard, persist.snapshot, persist.entries, out);
        } else {
            wal::encode_append(persist, out, file.size());
        }
        file.append_range(out.bytes());
    }

    LocalTime now_;
    server::Effects effects_;

public:
    server::Server server;
};

void check_table(const lock::Table& table) {
    CHECK(table.holder(LockId(1)) == SessionId(2));
    CHECK(table.token_of(LockId(1)) == FencingToken(6));
    CHECK(table.waiters(LockId(1)) == 1);
    CHECK(table.delayed(LockId(2)));
    CHECK(table.holder(LockId(4)) == SessionId(17));
    CHECK(table.waiters(LockId(4)) == 0);
    CHECK(table.session_count() == 3);
    CHECK(table.size() == 6);
    CHECK(table.ttl_of(SessionId(3)) == seconds(300));
}

}  // namespace

TEST_CASE("raft: a server continues a log of 157646f, and opens it again") {
    const std::string name = GENERATE("appended.log", "compacted.log");
    const std::uint64_t snapshot_every = GENERATE(2'000, 1);
    OldProgram first(released("log-157646f/" + name), snapshot_every);
    check_table(first.server.table());
    const wire::Release release{SessionId(2), RequestSeq(5), RequestSeq(1), LockId(1),
                                FencingToken(6)};
    first.step(server::ClientRequest{NodeId(10), release});

    const OldProgram second(first.file, snapshot_every);
    CHECK(second.server.table().holder(LockId(1)) == SessionId(3));
    CHECK(second.server.table().token_of(LockId(1)) > FencingToken(22));
    CHECK(second.server.table().holder(LockId(4)) == SessionId(17));
}

TEST_CASE("raft: a program reads the snapshot and the commands of 157646f itself") {
    const raft::Stored stored = wal::recover(released("log-157646f/compacted.log")).stored;
    REQUIRE(stored.snapshot.index == LogIndex(16));
    lock::Table table = lock::Table::decode(stored.snapshot.state.bytes()).value_or(lock::Table());
    REQUIRE(table.applied() == LogIndex(16));
    for (const raft::Entry& entry : stored.entries) {
        lock::Command command;
        lock::Outcome outcome;
        REQUIRE(lock::decode(entry.command.bytes(), command));
        table.apply(command, entry.index, entry.term, outcome);
    }
    check_table(table);

    // Replicas that compacted at different times must agree.
    const OldProgram compacted(released("log-157646f/compacted.log"), 2'000);
    const OldProgram appended(released("log-157646f/appended.log"), 2'000);
    CHECK(compacted.server.table().state_hash() == appended.server.table().state_hash());
}

TEST_CASE("raft: a snapshot of 157646f is migrated only if it has its hash") {
    const raft::Snapshot old = wal::recover(released("log-157646f/compacted.log")).stored.snapshot;
    raft::Snapshot wrong = old;
    lock::first_layout::migrate(wrong.state, ++wrong.state_hash);
    CHECK(wrong.state == old.state);

    const OldProgram program(released("log-157646f/compacted.log"), 2'000);
    const raft::Snapshot& for_peers = program.server.replica().stored().snapshot;
    Writer again;
    lock::Table::decode(old.state.bytes()).value_or(lock::Table()).encode(again);
    CHECK(for_peers.state == Blob::copy_of(again.bytes()));
}

TEST_CASE("raft: logs without a Head keep the bytes of any state machine, and can get a Head") {
    const std::string release = GENERATE("157646f", "67e10b6");
    const Bytes file = released("log-" + release + "/own-commands.log");
    const wal::Recovery found = wal::recover_created(file);
    REQUIRE_FALSE(found.refused);
    CHECK(found.valid_bytes == file.size());
    CHECK(wal::promises(file).last_index == LogIndex(305));

    const wal::Head head{{7, NodeId(1)}, 99};
    Writer headed;
    wal::encode_file(head, found.stored.hard, found.stored.snapshot, found.stored.entries, headed);
    for (const raft::Stored& stored :
         {found.stored, wal::recover_own(headed.bytes(), head.identity).stored}) {
        CHECK(stored.hard == raft::HardState{Term(8), NodeId(2)});
        CHECK(stored.snapshot.state.text() == "state");
        CHECK(stored.snapshot.prefix_hash == 0xa1);
        CHECK(stored.snapshot.state_hash == 0xb2);
        CHECK(commands_in(stored) == std::vector<std::string>{"", "first", "", "second", "third"});
    }
}

TEST_CASE("raft: a log of 157646f that is cut off loses only its end") {
    const Bytes file = released("log-157646f/appended.log");
    const std::vector<std::string> all = commands_in(wal::recover(file).stored);
    REQUIRE(all.size() == 22);
    std::size_t before = 0;
    for (std::size_t size = 0; size < file.size(); ++size) {
        INFO("the first " << size << " bytes");
        const wal::Recovery found = wal::recover(std::span(file).first(size));
        REQUIRE_FALSE(found.refused);
        CHECK(found.torn == (found.valid_bytes < size));
        std::vector<std::string> expected = all;
        expected.resize(found.stored.entries.size());
        CHECK(commands_in(found.stored) == expected);
        CHECK(std::exchange(before, expected.size()) <= expected.size());
    }
    CHECK(before == all.size() - 1);
}

TEST_CASE("raft: a log of 157646f is refused if a durable byte has changed") {
    const std::string name = GENERATE("appended.log", "compacted.log", "own-commands.log");
    const Bytes file = released("log-157646f/" + name);
    const std::uint64_t last_record =
        wal::recover(std::span(file).first(file.size() - 1)).valid_bytes;
    REQUIRE(last_record > file.size() / 2);
    for (std::size_t at = 0; at < file.size(); ++at) {
        INFO(name << ", byte " << at);
        Bytes damaged = file;
        damaged[at] ^= std::byte{0x10};
        const wal::Recovery found = wal::recover(damaged);
        CHECK(found.refused == (at < last_record));
        CHECK(found.torn == (at >= last_record));
    }
}

}  // namespace lockstep::test::first_layout
