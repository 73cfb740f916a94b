#include "properties/facts/hindrances.hpp"

#include "properties/facts/margins.hpp"
#include "tests/properties/pairs.hpp"
#include "tests/support/catch.hpp"

#include <cstdint>

namespace lockstep::properties::test::account {
namespace {

using enum PropertyId;

constexpr sim::SimTime second(std::int64_t number) {
    return sim::SimTime() + seconds(number);
}

/// A heartbeat takes 1 s, and an election 3 s. Clients renew every 4 s.
Hindrances account() {
    Setup setup = cast();
    setup.drift_bound = {};
    setup.heartbeat = seconds(1);
    return Hindrances(setup);
}

Setup with_longest_outage() {
    Setup setup = cast();
    setup.longest_outage = seconds(20);
    return setup;
}

/// n1 leads and reports its log. Alice tries for the lock at second 100, and gets no answer.
struct Outage {
    Outage() : story(with_longest_outage()) {
        all_up(story);
        story.by(n1, events::LogDurable{}).at(seconds(100)).by(alice, acquires(5, 1, Duration()));
    }
    Verdict until(Duration end) { return story.at(end).end(Avail1).verdict; }

    Story story;
};

}  // namespace

TEST_CASE("hindrances: a hiccup stops the clock of a limit, and overlaps count once") {
    Hindrances hindrances = account();
    CHECK(hindrances.after(second(5), seconds(10)) == second(15));
    hindrances.on({second(10), n1}, sim::LinkHiccup{n2, seconds(2)});
    hindrances.on({second(11), n2}, sim::LinkHiccup{n3, {}});
    CHECK(hindrances.after(second(5), seconds(4)) == second(9));
    CHECK(hindrances.after(second(5), seconds(10)) == second(20));
    CHECK(hindrances.after(second(14), seconds(10)) == second(25));
    CHECK(hindrances.after(second(15), seconds(10)) == second(25));
    CHECK(hindrances.withheld(second(0), second(100)) == seconds(5));
    CHECK(hindrances.withheld(second(12), second(13)) == seconds(1));
    CHECK(hindrances.delayed_until() == second(12));
    CHECK(hindrances.hiccuped_since(second(14)));
    CHECK_FALSE(hindrances.hiccuped_since(second(15)));

    const auto of_n3 = [](const Hindrances::Hiccup& hiccup) { return hiccup.joins(n3, n2); };
    CHECK(hindrances.after(second(5), seconds(10), of_n3) == second(16));
    constexpr auto at_worst = &Hindrances::Hiccup::at_worst;
    CHECK(hindrances.withheld(second(0), second(100), of_n3, at_worst) == seconds(3));
    hindrances.on({second(50), n1}, sim::LinkHiccup{alice, {}});
    CHECK(hindrances.withheld(second(20), second(100)) == cast().retry_every);
    CHECK(hindrances.withheld(second(20), second(100), Hindrances::by_chance, at_worst) ==
          seconds(7));
}

TEST_CASE("hindrances: a call waits for a backlog, but only while it shrinks") {
    const auto verdict = [](std::int64_t every) {
        Outage outage;
        for (std::uint64_t index = 1; index <= 60; ++index)
            outage.story.by(n1, events::Appended{LogIndex(index), Term(1), index});
        std::uint64_t index = 0;
        for (std::int64_t at = 100 + every; at <= 160; at += every) {
            ++index;
            outage.story.at(seconds(at))
                .by(n1, events::CommitAdvanced{LogIndex(index), Term(1), index, true});
        }
        return outage.until(seconds(160));
    };
    CHECK(verdict(5) != Verdict::Violated);
    CHECK(verdict(60) == Verdict::Violated);
}

TEST_CASE("hindrances: the requests ahead of a call excuse its wait, but their copies do not") {
    // One entry commits in each second, and all were in the log before the call.
    const auto verdict = [](std::uint64_t requests) {
        Outage outage;
        for (std::uint64_t index = 1; index <= 60; ++index)
            outage.story.by(n1, entry(index, 1, index));
        for (std::uint64_t index = 1; index <= 60; ++index)
            outage.story.at(seconds(100 + static_cast<std::int64_t>(index)))
                .by(n1, commits(index, 1, index))
                .by(n1, applies(index, index))
                .by(n1, events::Answered{SessionId(9),
                                         RequestSeq(1 + index % requests),
                                         {},
                                         LogIndex(index),
                                         lock,
                                         bob,
                                         events::Operation::Release,
                                         events::AnswerStatus::Ok});
        return outage.until(seconds(160));
    };
    CHECK(verdict(60) != Verdict::Violated);
    CHECK(verdict(45) != Verdict::Violated);  // copies take 15 s of the 20 s
    CHECK(verdict(35) == Verdict::Violated);
    CHECK(verdict(1) == Verdict::Violated);
}

TEST_CASE("hindrances: frequent retransmissions hide no outage") {
    Outage outage;
    for (int at = 100; at < 130; ++at) {
        outage.story.at(seconds(at)).by(n1, sim::LinkHiccup{n2, milliseconds(200)});
        outage.story.by(bob, sim::LinkHiccup{n1, seconds(5)});
    }
    CHECK(outage.until(seconds(130)) == Verdict::Violated);
}

TEST_CASE("hindrances: an answer proves nothing while no limit could end") {
    const bool withheld = GENERATE(false, true);
    Story story;
    all_up(story);
    if (withheld) story.by(n1, sim::LinkHiccup{n2, seconds(100)});
    story.at(seconds(60)).by(alice, acquires(5, 1, Duration()));
    story.by(alice, returns(5, 1, events::AcquireOutcome::Held));
    CHECK(story.end(Avail1).verdict == (withheld ? Verdict::NotExercised : Verdict::Held));
}

TEST_CASE("hindrances: a link that its sender floods excuses nothing") {
    Hindrances hindrances = account();
    hindrances.on({second(10), n1}, sim::LinkHiccup{n2, seconds(2), true});
    CHECK(hindrances.after(second(5), seconds(10)) == second(15));
    CHECK_FALSE(hindrances.hiccuped_since(second(0)));
}

TEST_CASE("hindrances: a fault hinders until all that it has held back is through") {
    Hindrances hindrances = account();
    hindrances.on({second(1), n1}, sim::ProcessStarted{1});
    hindrances.on({second(2), n1}, sim::FaultStarted{0});
    hindrances.on({second(2), n1}, sim::LinkTroubled{n2, true, false});
    CHECK(hindrances.works_since(n1) == sim::SimTime::never());
    hindrances.on({second(3), n1}, sim::FaultEnded{0});
    CHECK(hindrances.any_fault());
    CHECK(hindrances.works_since(n1) == second(3));
    CHECK(hindrances.works_since(n2, n1) == sim::SimTime::never());
    hindrances.on({second(9), n1}, sim::LinkTroubled{n2, false, false});
    CHECK_FALSE(hindrances.any_fault());
    CHECK(hindrances.works_since(n2, n1) == second(9));
    CHECK(hindrances.works_since(n3, n1) == second(0));
    hindrances.on({second(10), n2}, sim::DiskTroubled{true});
    CHECK(hindrances.any_fault());
}

TEST_CASE("hindrances: nothing that happens to a minority excuses an outage") {
    const bool too_long = GENERATE(false, true);
    Outage outage;
    Story& story = outage.story;
    SECTION("a disk hangs, and the leader hands over") {
        story.by(n3, sim::DiskTroubled{true}).by(n3, sim::DiskStalled{true});
        story.at(seconds(110)).by(n1, events::TransferBegan{Term(1), n3});
    }
    SECTION("a server restarts again and again") {
        for (int at = 101; at < 120; ++at)
            story.at(seconds(at)).by(n3, sim::ProcessStopped{}).by(n3, sim::ProcessStarted{2});
    }
    SECTION("the client's link to it comes and goes") {
        for (int at = 101; at < 120; ++at)
            story.at(seconds(at)).by(alice, sim::LinkTroubled{n3, at % 2 == 1, true});
    }
    const Duration end = seconds(120) + cast().slack + Duration{too_long ? 1 : 0};
    CHECK((outage.until(end) == Verdict::Violated) == too_long);
}

TEST_CASE("hindrances: an outage is excused while no majority is unbroken") {
    Outage outage;
    Story& story = outage.story;
    SECTION("two servers take turns") {
        story.at(seconds(105)).by(n3, sim::Paused{}).by(n3, sim::Resumed{});
        story.at(seconds(110)).by(n2, sim::Paused{}).by(n2, sim::Resumed{});
    }
    SECTION("the leader is slow") {
        story.by(n1, sim::DiskTroubled{true});
    }
    SECTION("the network holds a message back") {
        story.at(seconds(110)).by(n1, sim::LinkHiccup{n2, seconds(3)});
    }
    CHECK(outage.until(seconds(124)) != Verdict::Violated);
}

TEST_CASE("hindrances: a follower may lag for as long as the network holds its entries") {
    const sim::ProcessId held_up = GENERATE(n2, n3);
    Story story;
    all_up(story);
    story.at(seconds(60)).by(n1, entry(1, 1, 1)).by(n3, events::LogDurable{LogIndex(1), Term(1)});
    story.by(n1, sim::LinkHiccup{held_up, seconds(10)}).at(seconds(72));
    CHECK((story.end(Avail4).verdict == Verdict::Violated) == (held_up == n3));
}

TEST_CASE("hindrances: the limit for a leader after healing waits for the network") {
    const bool held_up = GENERATE(false, true);
    Story story;
    story.healed();
    if (held_up) story.by(n1, sim::LinkHiccup{n2, seconds(10)});
    story.at(seconds(25)).by(n1, leads(1));
    CHECK((story.end(Live1).verdict == Verdict::Held) == held_up);
}

TEST_CASE(
    "hindrances: a leader that outlasts the limit counts, although hiccups extend the limit") {
    Story story;
    story.by(n1, leads(1)).healed().by(n1, sim::LinkHiccup{n2, seconds(10)});
    story.at(seconds(25)).by(n1, sim::ProcessStopped{}).at(seconds(60));
    CHECK(story.end(Live1).verdict == Verdict::Held);
}

TEST_CASE("hindrances: margins keep the highest share of each limit that was kept") {
    Margins::note("before", seconds(1), seconds(2));
    const Margins margins;
    for (const int used : {1, 3, 2, 5}) Margins::note("limit", seconds(used), seconds(4));
    CHECK(margins.highest().size() == 1);
    CHECK(margins.highest().at("limit") == 75);
}

}  // namespace lockstep::properties::test::account
