#include "core/base/prng.hpp"
#include "tests/core/raft/log_machine.hpp"

#include <cstddef>
#include <cstdint>

namespace lockstep::test::log_machine {
namespace {

std::uint64_t last_entry_in(const raft::wal::Recovery& found) {
    return found.refused ? 0 : found.stored.snapshot.index.value + found.stored.entries.size();
}

void take_random_step(Machine& machine, Prng& prng) {
    const std::uint64_t kind = prng.below(32);
    if (kind == 0)
        machine.take_snapshot(prng.below(2) == 0, prng.below(200));
    else if (kind < 14)
        machine.append_entry();
    else if (!machine.syncs.empty())
        machine.end_sync(prng.below(machine.syncs.size()));
}

void append_and_sync(Machine& machine) {
    machine.append_entry();
    while (!machine.syncs.empty()) machine.end_sync(0);
}

}  // namespace

TEST_CASE("log-end: no torn block takes a confirmed entry") {
    const std::size_t block = GENERATE(16U, 100U, 4'096U);
    int saved_by_tail = 0;
    for (std::uint64_t seed = 1; seed <= 30; ++seed) {
        CAPTURE(block, seed);
        Prng prng(seed);
        Machine machine(block);
        machine.append_entry();
        for (int step = 0; step < 200; ++step) {
            take_random_step(machine, prng);
            const bool renamed = prng.below(2) == 0;
            if (last_entry_in(machine.recovered(renamed)) < machine.confirmed.value) FAIL(step);
            const auto alone = raft::wal::recover(machine.left_of("log", renamed));
            saved_by_tail += last_entry_in(alone) < machine.confirmed.value ? 1 : 0;
        }
    }
    CHECK(saved_by_tail > 100);
}

TEST_CASE("log-end: after close(), the log file alone has each confirmed entry") {
    for (std::uint64_t seed = 1; seed <= 300; ++seed) {
        CAPTURE(seed);
        Prng prng(seed);
        Machine machine;
        machine.append_entry();
        for (auto steps = prng.below(60); steps > 0; --steps) take_random_step(machine, prng);
        machine.log.close();
        while (!machine.closed) {
            REQUIRE_FALSE(machine.syncs.empty());
            take_random_step(machine, prng);
            REQUIRE(last_entry_in(machine.recovered(false)) >= machine.confirmed.value);
        }
        const auto alone = raft::wal::recover_own(machine.left_of("log", false), identity);
        CHECK((!alone.refused && !alone.torn && last_entry_in(alone) >= machine.confirmed.value));
        CHECK(machine.left_of("log.tail", false).empty());
    }
}

TEST_CASE("log-end: a damaged tail, or that of an earlier file, changes nothing") {
    Machine machine;
    append_and_sync(machine);
    const Bytes tail = machine.left_of("log.tail", true);
    const Bytes log = machine.left_of("log", true);
    Bytes completed = log;
    const std::uint64_t end = raft::apply_tail(tail, completed);
    CHECK((end == completed.size() && end > log.size()));
    for (std::size_t place = 0; place < tail.size(); ++place) {
        Bytes damaged = tail;
        damaged[place] ^= std::byte{0x80};
        Bytes same = log;
        CHECK(raft::apply_tail(damaged, same) +
                  raft::apply_tail(std::span(tail).first(place), same) ==
              0);
        CHECK(same == log);
    }
    machine.take_snapshot(true, 4);
    append_and_sync(machine);
    Bytes later = machine.left_of("log", true);
    CHECK(raft::apply_tail(tail, later) == 0);
    CHECK(later == machine.left_of("log", true));
}

}  // namespace lockstep::test::log_machine
