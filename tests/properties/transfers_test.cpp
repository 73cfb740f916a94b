#include "properties/facts/transfers.hpp"

#include "tests/properties/pairs.hpp"
#include "tests/support/catch.hpp"

#include <cstdint>

namespace lockstep::properties::test::transfers {
namespace {

constexpr std::uint64_t kib = 1'024;

Setup with(const Transfers& account) {
    Setup setup = cast();
    setup.transfers = &account;
    return setup;
}

/// n2 lacks one entry of group 0. Its link needs half a second for 1 KiB.
struct Lag {
    Lag() {
        all_up(story);
        story.at(now).by(n1, entry(1, 1, 1)).by(n3, events::LogDurable{LogIndex(1), Term(1)});
    }
    template <class E>
    void tell(sim::ProcessId server, std::uint32_t group, const E& event) {
        account.on({sim::SimTime() + now, server, 0}, group, event);
        if (group == 0) story.at(now).by(server, event);
    }
    void piece(std::uint32_t group, std::uint64_t bytes, sim::ProcessId server = n2) {
        tell(server, group, events::SnapshotPieceTaken{LogIndex(1), bytes});
    }
    /// Calls `step(n)` twice a second for a minute. Returns true if AVAIL-4 objects then.
    bool objects_after(auto step) {
        for (std::uint64_t n = 1; n <= 120; ++n) {
            now = now + milliseconds(500);
            story.at(now);
            step(n);
        }
        return story.end(PropertyId::Avail4).verdict == Verdict::Violated;
    }

    Transfers account{{.link_per_kib = milliseconds(500)}};
    Story story{with(account)};
    Duration now = seconds(60);
};

}  // namespace

TEST_CASE("transfers: a snapshot may take as long as its link needs, but not much longer") {
    const bool too_slow = GENERATE(false, true);
    const std::uint64_t size = too_slow ? kib / 8 : kib;
    Lag lag;
    CHECK(lag.objects_after([&](std::uint64_t n) { lag.piece(0, n * size); }) == too_slow);
}

TEST_CASE("transfers: other groups delay a follower only on its own link") {
    const sim::ProcessId busy = GENERATE(n2, n3);
    const bool by_entries = GENERATE(false, true);
    Lag lag;
    const bool objects = lag.objects_after([&](std::uint64_t n) {
        lag.piece(0, n);
        for (std::uint32_t group = 1; group <= 8; ++group)
            if (by_entries)
                lag.tell(busy, group, entry(n, 1, n));
            else
                lag.piece(group, n, busy);
    });
    CHECK(objects == (busy != n2));
}

TEST_CASE("transfers: a busy link does not excuse a group that gets no turn") {
    Lag lag;
    CHECK(lag.objects_after([&](std::uint64_t n) { lag.piece(1, n * kib); }));
}

TEST_CASE("transfers: a snapshot that begins again and again gains no time") {
    Lag lag;
    CHECK(lag.objects_after([&](std::uint64_t n) {
        lag.tell(n2, 0, events::SnapshotPieceTaken{LogIndex(1 + n / 4), (1 + n % 4) * kib});
    }));
}

TEST_CASE("transfers: a piece earns a round trip and a sync only once") {
    const bool repeats = GENERATE(false, true);
    Setup setup = cast();
    setup.vote_time = milliseconds(600);
    Story story(setup);
    all_up(story);
    story.at(seconds(60)).by(n1, entry(1, 1, 1)).by(n3, events::LogDurable{LogIndex(1), Term(1)});
    for (std::uint64_t n = 1; n <= 120; ++n)
        story.at(seconds(60) + milliseconds(500) * static_cast<std::int64_t>(n))
            .by(n2, events::SnapshotPieceTaken{LogIndex(1), (repeats ? 1 + n % 4 : n) * kib});
    CHECK((story.end(PropertyId::Avail4).verdict == Verdict::Violated) == repeats);
}

TEST_CASE("transfers: the next snapshot counts after an install, an election or trouble") {
    Lag lag;
    lag.piece(1, 9 * kib);
    lag.now = lag.now + seconds(1);
    const auto gained = [&] {
        lag.piece(1, kib);
        return lag.account.needed(n2, sim::SimTime() + lag.now);
    };
    lag.account.on(sim::LinkHiccup{n2, seconds(1), true});
    REQUIRE(gained() == Duration());
    SECTION("install") {
        lag.tell(n2, 1, events::SnapshotInstalled{});
    }
    SECTION("restart") {
        lag.account.on(sim::ProcessStarted{2});
    }
    SECTION("cut") {
        lag.account.on(sim::LinkTroubled{n2, false, true});
    }
    SECTION("hiccup") {
        lag.account.on(sim::LinkHiccup{n2, seconds(1)});
    }
    SECTION("election") {
        lag.tell(n3, 1, leads(2));
    }
    CHECK(gained() >= milliseconds(500));
}

TEST_CASE("transfers: a snapshot that goes on after an election is not counted again") {
    Lag lag;
    lag.piece(1, 90 * kib);
    lag.now = lag.now + seconds(1);
    lag.tell(n1, 1, leads(2));
    lag.piece(1, 91 * kib);
    CHECK(lag.account.needed(n2, sim::SimTime() + lag.now) < seconds(2));
}

}  // namespace lockstep::properties::test::transfers
