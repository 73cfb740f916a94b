#include "tools/adversary/recovery_trial.hpp"

#include "tests/support/catch.hpp"

#include <algorithm>
#include <string>

namespace lockstep::adversary::recovery_tests {

using File = std::span<const std::byte>;

/// Tries this recovery with many seeds. Returns the kind of the first violation, or "".
std::string violation_of(const StartsWith& starts_with) try {
    scenario::Resolved settings;
    world::Recorder recorder;
    for (settings.seed = 1; settings.seed <= 400; ++settings.seed) {
        Stage stage{settings, recorder};
        LogDisk disk(stage, {1, NodeId(1)});
        disk.open({});
        try_recovery(stage, disk, starts_with);
    }
    return "";
} catch (const Broken& broken) {
    return std::string(broken.kind->name);
}

TEST_CASE("adversary: recovery refuses each damaged or foreign log") {
    CHECK(violation_of([](const raft::Identity& own, File file) {
              return !raft::wal::recover_own(file, own).refused;
          }).empty());
}

TEST_CASE("adversary: recovery must look megabytes beyond the damage") {
    CHECK(violation_of([](const raft::Identity& own, File file) {
              const std::size_t end = raft::wal::recover(file).valid_bytes + 2'000'000;
              return !raft::wal::recover_own(file.first(std::min(end, file.size())), own).refused;
          }) == "damage-unnoticed");
}

TEST_CASE("adversary: recovery must miss the Seal of a rewritten log with entries") {
    CHECK(violation_of([](const raft::Identity& own, File file) {
              const auto found = raft::wal::recover_own(file, own);
              if (!found.refused) return true;
              // Add the Seal that a log with a snapshot at entry 1 and one more entry would have.
              Writer whole;
              raft::wal::encode_file(found.head, {}, {LogIndex(2), {}, 0, 0, {}}, {}, whole);
              const File bytes = whole.bytes();
              Writer mended;
              mended.raw(file.first(found.valid_bytes));
              mended.raw(
                  bytes.subspan(raft::wal::recover(bytes.first(bytes.size() - 1)).valid_bytes));
              return !raft::wal::recover_own(mended.bytes(), own).refused;
          }) == "damage-unnoticed");
}

TEST_CASE("adversary: recovery must ask whose log it reads") {
    CHECK(violation_of([](const raft::Identity&, File file) {
              return !raft::wal::recover_created(file).refused;
          }) == "foreign-log-used");
}

}  // namespace lockstep::adversary::recovery_tests
