#include "tests/properties/pairs.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::properties::test {
namespace {

using namespace lockstep::events;
using enum PropertyId;

TEST_CASE("properties: AVAIL-2 forgives what a server that comes back may have brought") {
    Story story;
    all_up(story);
    does(story, 1);
    story.at(seconds(50)).by(n3, sim::ProcessStopped{});
    story.at(seconds(59)).by(n3, sim::ProcessStarted{2}).at(seconds(60)).by(n2, leads(2));
    const Report report = story.end(Avail2);
    CHECK(report.verdict == Verdict::Held);
}

TEST_CASE("properties: AVAIL-2 counts servers that only the leader can reach") {
    Story story;
    all_up(story);
    does(story, 1);
    story.at(seconds(2)).by(n2, sim::LinkTroubled{n3, true, true}).at(seconds(60)).by(n2, leads(2));
    CHECK(story.end(Avail2).verdict == Verdict::Violated);
}

TEST_CASE("properties: AVAIL-2 lets a leader go that an early candidate reaches late") {
    const bool early = GENERATE(true, false);
    const auto reason = GENERATE(StepDownReason::HigherTerm, StepDownReason::QuorumLost);
    Story story;
    all_up(story);
    does(story, 1);
    story.by(n3, sim::LinkTroubled{n1, true, false});
    story.at(seconds(early ? 2 : 30)).by(n3, VoteCast{Term(2), NodeId(3)});
    story.at(seconds(60)).by(n1, SteppedDown{Term(1), reason});
    const bool excused = early && reason == StepDownReason::HigherTerm;
    CHECK((story.end(Avail2).verdict != Verdict::Violated) == excused);
}

TEST_CASE("properties: AVAIL-2 lets a leader go that a majority missed by bad luck") {
    // A storm of seed 7517: each follower missed a message that was sent again 200 ms later, at the
    // same time, and they elected one of them.
    Setup setup = cast();
    setup.election_timeout_min = milliseconds(350);
    std::vector<sim::ProcessId> missed{n2, n3};
    Duration lasts = milliseconds(200);
    bool excused = false;
    SECTION("the message of before was a heartbeat earlier") {
        excused = true;
    }
    SECTION("one follower heard the leader all the time") {
        missed = {n3};
    }
    SECTION("no follower waits for so short a time") {
        setup.election_timeout_min = milliseconds(360);
    }
    SECTION("one message does not make a silence") {
        lasts = {};
    }
    Story story(setup);
    all_up(story);
    does(story, 1);
    story.at(seconds(60));
    for (const sim::ProcessId server : missed) story.by(n1, sim::LinkHiccup{server, lasts});
    story.at(seconds(61)).by(n2, leads(2));
    CHECK((story.end(Avail2).verdict != Verdict::Violated) == excused);
}

TEST_CASE("properties: AVAIL-2 adds up messages that are lost one after the other") {
    const int lost = GENERATE(8, 9);
    Story story;
    all_up(story);
    does(story, 1);
    for (int i = 0; i < lost; ++i) {
        story.at(seconds(60) + cast().heartbeat * i);
        story.by(n1, sim::LinkHiccup{n2, {}}).by(n1, sim::LinkHiccup{n3, {}});
    }
    story.at(seconds(62)).by(n2, leads(2));
    CHECK((story.end(Avail2).verdict != Verdict::Violated) == (lost == 9));
}

TEST_CASE("properties: AVAIL-2 excuses a pre-vote that a slow link has carried for long") {
    // shards-chaos of seed 5011882: a pre-vote arrived a second after it was granted.
    const bool slow_from_start = GENERATE(false, true);
    Story story;
    all_up(story);
    does(story, 1);
    if (slow_from_start) story.by(n3, sim::LinkTroubled{n2, true, false});
    story.at(seconds(30)).by(n3, sim::LinkTroubled{n2, true, false});
    story.at(seconds(60)).by(n2, VoteCast{Term(2), n2});
    story.by(n1, SteppedDown{Term(1), StepDownReason::HigherTerm});
    CHECK((story.end(Avail2).verdict != Verdict::Violated) == slow_from_start);
}

TEST_CASE("properties: AVAIL-3 adds up all elections of a run") {
    const Duration timeout = stretch(cast().election_timeout_max, cast().drift_bound);
    Story story;
    all_up(story);
    does(story, 1);
    // Each election takes two timeouts: one and a half of its own, and half of the three spare
    // ones.
    for (int i = 0; i < 6; ++i) {
        const Duration at = seconds(20 + 20 * i);
        const auto term = static_cast<std::uint64_t>(i);
        const sim::ProcessId leader = i % 2 == 0 ? n1 : n2;
        story.at(at).by(leader, SteppedDown{Term(term + 1), StepDownReason::HigherTerm});
        story.at(at + timeout * 2).by(leader == n1 ? n2 : n1, leads(term + 2, 1, 1));
    }
    CHECK(story.end(Avail3).verdict == Verdict::Held);
    CHECK(story.violations() > 0);  // AVAIL-2 asks why they stepped down
}

TEST_CASE("properties: COST-2 objects to a log that grows on") {
    Setup setup = cast();
    setup.snapshot_every = 10;
    Story story(setup);
    for (std::uint64_t i = 1; i <= 21; ++i) story.by(n1, applies(i, i));
    SECTION("for too long") {
        story.at(prompt + Duration{1}).by(n1, Compacted{LogIndex(21)});
        CHECK(story.end(Cost2).first->evidence ==
              "the log of server n1 has had more than 20 entries since 0.000000 s, and no snapshot "
              "has replaced them by 0.010000 s");
    }
    SECTION("until it is replaced") {
        story.at(prompt).by(n1, Compacted{LogIndex(21)}).at(seconds(60));
        CHECK(story.end(Cost2).verdict == Verdict::Held);
    }
}

TEST_CASE("properties: COST-2 expects a snapshot only from a server that runs") {
    Setup setup = cast();
    setup.snapshot_every = 10;
    Story story(setup);
    story.by(n1, applies(21, 21));
    const sim::Paused pause{sim::ClockMode{}, 0};
    const Compacted snapshot{LogIndex(21)};
    const Duration late = GENERATE(Duration{0}, Duration{1});
    const Verdict if_in_time = late.ns == 0 ? Verdict::Held : Verdict::Violated;
    SECTION("the time begins anew after overlapping pauses") {
        story.by(n1, pause).at(seconds(1)).by(n1, pause).at(seconds(2)).by(n1, sim::Resumed{0});
        story.at(seconds(2) + prompt + late).by(n1, snapshot);
        CHECK(story.end(Cost2).verdict == if_in_time);
    }
    SECTION("a pause does not excuse what was late before it") {
        story.at(prompt + late).by(n1, pause).at(seconds(2)).by(n1, sim::Resumed{0});
        CHECK(story.by(n1, snapshot).end(Cost2).verdict == if_in_time);
    }
    SECTION("the pause of another server excuses nothing") {
        story.by(n2, pause).at(prompt + late).by(n1, snapshot);
        CHECK(story.end(Cost2).verdict == if_in_time);
    }
    SECTION("the run ends while the server is down") {
        story.by(n1, sim::ProcessStopped{}).at(seconds(60));
        CHECK(story.end(Cost2).verdict != Verdict::Violated);
    }
}

TEST_CASE("properties: COST-2 allows a large table one entry for each session and lock") {
    const auto verdict = [](std::size_t locks, std::uint64_t entries,
                            std::int64_t wait = 3) -> Verdict {
        Setup setup = cast();
        setup.snapshot_every = 10;
        setup.locks.resize(locks);
        Story story(setup);
        story.by(n1, applies(12, 12));
        story.by(n1, SessionOpened{SessionId(12), Nonce(1), seconds(10), NodeId(9)});
        story.by(n1, applies(entries, entries)).at(seconds(wait));
        return story.by(n1, Compacted{LogIndex(entries)}).end(Cost2).verdict;
    };
    CHECK(verdict(4'096, 8'195, 1) == Verdict::Held);  // it is taken in slices
    CHECK(verdict(4'095, 21, 1) == Verdict::Violated);
    CHECK(verdict(4'096, 8'194) == Verdict::Held);
    CHECK(verdict(4'096, 8'195) == Verdict::Violated);
}

TEST_CASE("properties: COST-1 lets a leader send a snapshot again when the connection was reset") {
    const SnapshotSent snapshot{n2, LogIndex(5), Term(1)};
    Story story;
    story.by(n1, snapshot).by(n1, sim::LinkWasReset{n2}).by(n1, snapshot);
    CHECK(story.end(Cost1).verdict == Verdict::Held);
}

TEST_CASE("properties: COST-4 lets servers answer what was on its way when the workers stopped") {
    // chaos of seed 180374: the network delivers every message twice, some copies seconds late, and
    // followers answered a thousand appends of the busy time before.
    const std::uint64_t in_flight = GENERATE(0U, 5'000U);
    Story story;
    all_up(story);
    does(story, 1);
    story.at(seconds(10)).by(sim::ProcessId(), sim::MessagesCounted{9'000, in_flight});
    story.at(seconds(11)).by(sim::ProcessId(), sim::MessagesCounted{14'000, 0});
    CHECK((story.end(Cost4).verdict == Verdict::Violated) == (in_flight == 0));
}

TEST_CASE("properties: COST-4 allows for heartbeats of links, and reports what was sent") {
    const auto idle_second = [](bool link_heartbeats, std::uint64_t sent) {
        Setup setup = cast();
        setup.link_heartbeats = link_heartbeats;
        Story story(setup);
        all_up(story);
        does(story, 1);
        story.at(seconds(10)).by(sim::ProcessId(), sim::MessagesCounted{9'000, 0});
        story.at(seconds(11)).by(sim::ProcessId(), sim::MessagesCounted{9'000 + sent, 0});
        return story.end(Cost4);
    };
    CHECK(idle_second(false, 250).verdict == Verdict::Violated);
    CHECK(idle_second(true, 250).verdict == Verdict::Held);
    const Report loud = idle_second(true, 1'000);
    CHECK((loud.first && loud.first->evidence.starts_with("1000 messages were sent")));
}

TEST_CASE("properties: COST-4 adds up what all groups may send") {
    const auto idle_second = [](std::uint32_t groups, std::uint64_t sent) {
        Setup setup = cast();
        setup.groups = groups;
        Setup::IdleAllowance allowance;
        setup.idle_allowance = &allowance;
        Verdict last{};
        for (std::uint32_t group = 0; group < groups; ++group) {
            Story story(setup);
            all_up(story);
            does(story, 1);
            story.at(seconds(10)).by(sim::ProcessId(), sim::MessagesCounted{9'000, 0});
            story.at(seconds(11)).by(sim::ProcessId(), sim::MessagesCounted{9'000 + sent, 0});
            last = story.end(Cost4).verdict;
        }
        return last;
    };
    CHECK(idle_second(1, 400) == Verdict::Violated);
    CHECK(idle_second(4, 400) == Verdict::Held);
    CHECK(idle_second(4, 1'600) == Verdict::Violated);
}

TEST_CASE("properties: COST-4 allows messages for old entries, and none for new ones") {
    const bool old = GENERATE(true, false);
    Story story;
    all_up(story);
    does(story, 1);
    const auto appends = [&](sim::ProcessId server) {
        for (std::uint64_t i = 1; i <= 1'000; ++i) story.by(server, entry(i, 1, i));
    };
    if (old) appends(n1);
    story.at(seconds(10)).by(sim::ProcessId(), sim::MessagesCounted{9'000, 0});
    appends(n2);
    story.at(seconds(11)).by(sim::ProcessId(), sim::MessagesCounted{13'000, 0});
    CHECK((story.end(Cost4).verdict == Verdict::Held) == old);
}

TEST_CASE("properties: TIME-8 gives a leader whose disk hangs five timeouts from its next write") {
    const Duration at_most = stretch(cast().election_timeout_max, cast().drift_bound) * 5;
    Story story;
    all_up(story);
    story.at(seconds(10)).by(n1, sim::DiskStalled{true}).at(seconds(20)).by(n1, entry(1, 1, 1));
    SECTION("and no more") {
        story.at(seconds(20) + at_most + Duration{1});
        CHECK(
            story.end(Time8).first->evidence.contains("its disk had stored nothing since 20.000"));
    }
    SECTION("or until it stores again") {
        story.at(seconds(20) + at_most).by(n1, sim::DiskStalled{false}).at(seconds(90));
        CHECK(story.end(Time8).verdict == Verdict::Held);
    }
}

TEST_CASE("properties: TIME-4 objects to an attempt that is put into a queue") {
    Story story;
    story.by(alice, acquires(5, 1, Duration())).by(n1, queued(5, 1, 7));
    CHECK(story.end(Time4).first->evidence ==
          "client alice asked for lock jobs without waiting, and the service put the request into "
          "the queue");
}

TEST_CASE("properties: LOCK-5 objects to a release that is turned away for good") {
    Story story;
    story.by(n1, LimitMet{Limit::Pending, Operation::Release, alice});
    CHECK(story.violations() == 0);
    story.by(n1, LimitMet{Limit::RequestsPerSession, Operation::Release, alice});
    CHECK(story.end(Lock5).verdict == Verdict::Violated);
}

TEST_CASE("properties: what a power loss would take is judged as if it had") {
    SECTION("of a server") {
        Story story;
        story.by(n1, entry(1, 1, 11)).by(n1, entry(2, 1, 12)).by(n1, durable(2, 1));
        story.by(n1, WouldRecover{Term(1), NodeId(), LogIndex(2), Term(1), false});
        CHECK(story.violations() == 0);
        story.by(n1, WouldRecover{Term(1), NodeId(), LogIndex(1), Term(1), false});
        CHECK(story.end(Raft7).first->evidence.starts_with(
            "server n1 would restart, if it lost power now, with a log that ends at index 1"));
    }
    SECTION("of a server with a longer log of an older term") {
        Story story;
        story.by(n1, entry(1, 1, 11)).by(n1, entry(2, 2, 12)).by(n1, durable(2, 2));
        story.by(n1, WouldRecover{Term(2), NodeId(), LogIndex(9), Term(2), false});
        CHECK(story.violations() == 0);
        story.by(n1, WouldRecover{Term(2), NodeId(), LogIndex(9), Term(1), false});
        CHECK(story.end(Raft7).verdict == Verdict::Violated);
    }
    SECTION("of a store") {
        Story story;
        story.by(store, writes(7, 1, op(alice, 1), 0, 0));
        story.by(store, WouldRemember{FencingToken(7), 1, 1});
        CHECK(story.violations() == 0);
        story.by(store, WouldRemember{FencingToken(), 0, 0});
        const auto reports = story.end();
        CHECK(reports.at(static_cast<std::size_t>(Fence1)).verdict == Verdict::Violated);
        CHECK(reports.at(static_cast<std::size_t>(Fence2)).first->evidence ==
              "resource store would lose update 1 of client alice if it lost power now; it would "
              "go back from version 1 to version 0");
    }
}

}  // namespace
}  // namespace lockstep::properties::test
