#include "core/base/prng.hpp"
#include "tests/core/raft/log_machine.hpp"

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace lockstep::test::log_machine {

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
            if (found.refused || last < machine.confirmed.value) FAIL(step);
        }
        REQUIRE(machine.confirmed == machine.last());
    }
}

}  // namespace lockstep::test::log_machine
