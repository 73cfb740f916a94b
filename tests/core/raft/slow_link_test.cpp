#include "core/raft/replica.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <array>
#include <cstdint>
#include <deque>
#include <memory>
#include <utility>
#include <vector>

namespace lockstep::test {
namespace {

constexpr std::size_t missed_bytes = 2'000'000;

raft::Stored missed_log(bool compacted) {
    raft::Stored stored;
    stored.hard.term = Term(1);
    std::vector<std::byte> bytes(compacted ? missed_bytes : 500);
    for (std::size_t i = 0; i < bytes.size(); ++i) bytes[i] = static_cast<std::byte>(i % 251);
    const Blob blob = Blob::copy_of(bytes);
    if (compacted)
        stored.snapshot = {LogIndex(9), Term(1), 0, 0, blob};
    else
        for (std::uint64_t index = 1; index <= missed_bytes / bytes.size(); ++index)
            stored.entries.push_back({LogIndex(index), Term(1), blob});
    return stored;
}

/// Two voters on an ordered link. The second has an empty log, so the first must lead.
class LinkedPair {
public:
    LinkedPair(bool compacted, std::int64_t kbit, Duration delay) : kbit_(kbit), delay_(delay) {
        start(0, missed_log(compacted));
        start(1, {});
    }

    void restart(std::uint32_t side) { start(side, at(side).stored()); }
    const raft::Replica& at(std::uint32_t side) const { return *replicas_[side]; }

    /// Returns true as soon as the leader has committed an entry.
    bool run(Duration span) {
        for (const LocalTime end = now_ + span; now_ < end; now_ = now_ + milliseconds(2)) {
            for (const std::uint32_t side : {0U, 1U}) {
                auto& inbox = inboxes_[side];
                for (; !inbox.empty() && inbox.front().first <= now_; inbox.pop_front())
                    if (!cut) step(side, raft::Receive{NodeId(2 - side), inbox.front().second});
                if (now_ >= at(side).wake_at()) step(side, raft::Tick{});
            }
            if (at(0).committed_in_own_term()) return true;
        }
        return false;
    }

    bool cut = false;
    std::size_t carried = 0;  ///< bytes of commands and snapshots

private:
    void start(std::uint32_t side, raft::Stored stored) {
        raft::Effects ignored;
        replicas_[side] =
            std::make_unique<raft::Replica>(raft::Config{NodeId(side + 1), {NodeId(1), NodeId(2)}},
                                            std::move(stored), Prng(side), now_, ignored);
    }

    void step(std::uint32_t side, raft::Input input) {
        raft::Effects effects;
        replicas_[side]->step(std::move(input), now_, effects);
        for (raft::Send& send : effects.send) {
            std::size_t bytes = 0;
            if (const auto* piece = std::get_if<raft::SnapshotRequest>(&send.message))
                bytes = piece->snapshot.state.size();
            if (const auto* append = std::get_if<raft::AppendRequest>(&send.message))
                for (const raft::Entry& entry : append->entries) bytes += entry.command.size();
            carried += bytes;
            free_at_[side] = std::max(free_at_[side], now_) +
                             milliseconds(8) * static_cast<std::int64_t>(bytes + 40) / kbit_;
            inboxes_[1 - side].emplace_back(free_at_[side] + delay_, std::move(send.message));
        }
        if (!effects.persist.empty()) step(side, raft::Persisted{effects.persist.back().id});
    }

    std::int64_t kbit_;
    Duration delay_;
    LocalTime now_;
    std::array<std::unique_ptr<raft::Replica>, 2> replicas_;
    std::array<std::deque<std::pair<LocalTime, raft::Message>>, 2> inboxes_;
    std::array<LocalTime, 2> free_at_;
};

}  // namespace

TEST_CASE("raft: a follower catches up at about the speed of its link, and the leader stays") {
    for (const bool compacted : {true, false})
        for (const std::int64_t kbit : {32, 128, 1'000, 4'000, 1'000'000}) {
            INFO("compacted " << compacted << ", kbit/s " << kbit);
            LinkedPair pair(compacted, kbit, milliseconds(5));
            const Duration ideal = milliseconds(8) * std::int64_t{missed_bytes} / kbit;
            CHECK(pair.run(milliseconds(2'500) + ideal * 13 / 10));
            CHECK(pair.at(0).term() == Term(2));
            CHECK(pair.carried < missed_bytes * 21 / 20);
        }
}

TEST_CASE("raft: a long round trip does not keep pieces and batches small") {
    for (const bool compacted : {true, false})
        CHECK(LinkedPair(compacted, 1'000'000, milliseconds(200)).run(seconds(11)));
}

TEST_CASE("raft: a snapshot goes on in the leader's next term, unless a side has restarted") {
    constexpr std::uint32_t neither = 2;
    for (const std::uint32_t restarted : {0U, 1U, neither}) {
        INFO("restarted " << restarted);
        LinkedPair pair(true, 1'000, milliseconds(1));
        REQUIRE(!pair.run(seconds(10)));
        pair.cut = true;
        pair.run(seconds(5));
        if (restarted != neither) pair.restart(restarted);
        pair.cut = false;
        REQUIRE(pair.run(seconds(25)));
        CHECK(pair.at(0).term() == Term(3));
        CHECK((pair.carried < missed_bytes * 21 / 20) == (restarted == neither));
        CHECK((pair.at(1).stored().snapshot.state == pair.at(0).stored().snapshot.state));
    }
}

}  // namespace lockstep::test
