#include "tests/support/catch.hpp"
#include "tools/adversary/raft_checker.hpp"
#include "tools/adversary/sent_kinds.hpp"

#include <deque>
#include <string>
#include <vector>

namespace lockstep::adversary::claim_tests {
namespace {

using properties::Design;
using properties::Rule;

constexpr NodeId n1(1);
constexpr NodeId n2(2);

consteval Design waiving(Rule rule) {
    Design design;
    design.waive(rule, "a reason");
    return design;
}

/// The judge of two servers with empty disks.
class Judged {
public:
    explicit Judged(const Design& design = properties::core_design()) {
        recorder_.ledger().follow(design);
        for (LogDisk* disk : {&first_, &second_}) {
            disk->open({});
            while (disk->open_syncs() > 0) disk->finish_sync(0);
        }
    }

    /// Returns the kind of the broken promise, or "".
    std::string objection_to(const raft::Message& message) {
        try {
            check_sent(judge_, n1, n2, message);
        } catch (const Broken& broken) {
            return std::string(broken.kind->name);
        }
        return "";
    }

private:
    scenario::Resolved settings_;
    world::Recorder recorder_;
    Stage stage_{settings_, recorder_};
    LogDisk first_{stage_, {1, n1, 0, 1}};
    LogDisk second_{stage_, {1, n2, 0, 1}};
    RaftChecker judge_{stage_, 0, {}, only(n1) | only(n2), {&first_, &second_}};
};

}  // namespace

TEST_CASE("adversary: a request for votes is judged when it is sent") {
    static constexpr Design today;
    static constexpr Design with_nonces = waiving(Rule::OfferedLogIsDurable);
    const raft::VoteRequest unsynced{Term(2), LogIndex(1), Term(1), false};
    CHECK(Judged(today).objection_to(unsynced) == "offered-log-not-durable");
    CHECK(Judged(with_nonces).objection_to(unsynced).empty());
    CHECK(Judged(today).objection_to(raft::VoteRequest{Term(2), {}, {}, false}).empty());
    CHECK(
        Judged(today).objection_to(raft::VoteRequest{Term(2), LogIndex(1), Term(1), true}).empty());
    CHECK(Judged(with_nonces).objection_to(raft::VoteRequest{{}, LogIndex(1), {}, false}) ==
          "offers-other-log");
}

TEST_CASE("adversary: entries, commits and snapshots are judged when they are sent") {
    const auto append = [](LogIndex commit, std::vector<raft::Entry> entries) {
        return Judged().objection_to(
            raft::AppendRequest{Term(1), {}, {}, commit, 0, std::move(entries)});
    };
    CHECK(append({}, {}).empty());
    CHECK(append(LogIndex(1), {}) == "sends-uncommitted");
    CHECK(append({}, {{LogIndex(1), Term(1), {}}}) == "sends-other-log");
    const auto snapshot = [](LogIndex index) {
        return Judged().objection_to(raft::SnapshotRequest{Term(1), 0, {index, {}, 0, 0, {}}});
    };
    CHECK(snapshot({}).empty());
    CHECK(snapshot(LogIndex(1)) == "sends-uncommitted");
}

}  // namespace lockstep::adversary::claim_tests
