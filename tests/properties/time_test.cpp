#include "tests/properties/pairs.hpp"
#include "tests/support/catch.hpp"

// The other side of each bound, and from when on it counts. The pairs are in time_pairs.cpp.

namespace lockstep::properties::test {
namespace {

using namespace lockstep::events;
using enum PropertyId;

const Ppm drift = cast().drift_bound;
const Duration ttl_at_most = stretch(cast().ttl, drift) + cast().heartbeat + prompt;
const Duration second_at_most = stretch(seconds(1), drift) + cast().heartbeat + prompt;
const Duration tick{1};

RenewalReceived receives(std::uint64_t session) {
    return {SessionId(session), SendingNo(2), alice, Term(1)};
}
RenewalAnswered renews(std::uint64_t session) {
    return {SessionId(session), SendingNo(2), alice, Term(1)};
}

TEST_CASE("properties: TIME-1 counts a lease from the receipt of its last answered renewal") {
    Story story;
    serves(story);
    story.by(n1, opened(5, alice)).at(seconds(6)).by(n1, receives(5));
    SECTION("it was answered") {
        story.at(seconds(7)).by(n1, renews(5)).at(seconds(6) + ttl_at_most);
        does(story, 9);
        CHECK(story.violations() == 0);
        story.at(seconds(6) + ttl_at_most + tick);
        does(story, 10);
        CHECK(story.end(Time1).verdict == Verdict::Violated);
    }
    SECTION("it was not") {
        story.at(ttl_at_most + tick);
        does(story, 9);
        CHECK(story.end(Time1).verdict == Verdict::Violated);
    }
}

TEST_CASE("properties: TIME-1 to TIME-3 begin anew with each leader, and after each pause of it") {
    Story story(with_options());
    serves(story);
    story.by(n1, opened(5, alice)).by(n1, opened(6, bob)).by(n1, granted(5, 1, 7));
    story.at(seconds(1));
    SECTION("a pause") {
        story.by(n1, sim::Paused{}).at(seconds(9)).by(n1, sim::Resumed{});
        story.at(seconds(9) + second_at_most);
        does(story, 9);
        CHECK(story.violations() == 0);
        story.at(seconds(9) + second_at_most + tick);
        does(story, 10);
        CHECK(story.end(Time3).verdict == Verdict::Violated);
    }
    SECTION("another leader, which serves a little later") {
        const auto second = [&](std::uint64_t index) {
            story.by(n2, Appended{LogIndex(index), Term(2), index});
            story.by(n2, Applied{LogIndex(index), Term(2), index});
        };
        story.by(n2, leads(2)).at(seconds(9));
        second(9);
        story.at(seconds(9) + second_at_most);
        second(10);
        CHECK(story.end(Time3).verdict != Verdict::Violated);
    }
}

TEST_CASE("properties: TIME-1 counts what a leader took from a checkpoint") {
    Story story;
    serves(story);
    story.by(n1, opened(5, alice)).by(n1, LeaseInherited{SessionId(5), seconds(2), Term(1)});
    const Duration at_most = stretch(seconds(2), drift) + cast().heartbeat + prompt;
    story.at(at_most);
    does(story, 9);
    CHECK(story.violations() == 0);
    story.at(at_most + tick);
    does(story, 10);
    CHECK(story.end(Time1).verdict == Verdict::Violated);
}

TEST_CASE("properties: TIME-2 finds a delay that does not end, and one that is missing") {
    Story story(with_options());
    serves(story);
    story.by(n1, opened(5, alice)).by(n1, granted(5, 1, 7)).by(n1, expired(5, 9, 1));
    SECTION("in time") {
        story.at(second_at_most);
        does(story, 9);
        story.by(n1, delay_ends(9));
        CHECK(story.end(Time2).verdict == Verdict::Held);
    }
    SECTION("too late") {
        story.at(second_at_most + tick);
        does(story, 9);
        story.by(n1, delay_ends(9));
        CHECK(story.end(Time2).verdict == Verdict::Violated);
    }
    SECTION("missing") {
        story.by(n1, granted(6, 1, 9));
        CHECK(story.end(Time2).verdict == Verdict::Violated);
    }
}

TEST_CASE("properties: TIME-2 and TIME-3 ask for no more than is configured") {
    Story story;
    serves(story);
    story.by(n1, opened(5, alice)).by(n1, granted(5, 1, 7)).at(seconds(9));
    does(story, 9);
    story.by(n1, expired(5, 9, 1)).by(n1, granted(6, 1, 9));
    const auto reports = story.end();
    CHECK(reports.at(static_cast<std::size_t>(Time2)).verdict == Verdict::NotExercised);
    CHECK(reports.at(static_cast<std::size_t>(Time3)).verdict == Verdict::NotExercised);
}

TEST_CASE("properties: TIME-4 knows waits that end before their time") {
    Story story;
    story.at(seconds(1)).by(alice, acquires(5, 1, seconds(4)));
    const Duration least = shrink(seconds(4), drift);
    SECTION("just long enough") {
        story.at(seconds(1) + least).by(alice, returns(5, 1, AcquireOutcome::TimedOut));
        CHECK(story.end(Time4).verdict == Verdict::Held);
    }
    SECTION("too short") {
        story.at(seconds(1) + least - tick).by(alice, returns(5, 1, AcquireOutcome::TimedOut));
        CHECK(story.end(Time4).verdict == Verdict::Violated);
    }
    SECTION("ended by an answer") {
        story.at(seconds(2)).by(alice, returns(5, 1, AcquireOutcome::AlreadyHeld));
        CHECK(story.end(Time4).verdict == Verdict::NotExercised);
    }
    SECTION("ended by a grant that came too late for the longest hold") {
        story.by(n1, granted(5, 1, 7));
        story.at(seconds(2)).by(alice, returns(5, 1, AcquireOutcome::TimedOut));
        CHECK(story.end(Time4).verdict == Verdict::Held);
    }
    SECTION("a pause of the client's begins it anew") {
        story.at(seconds(2)).by(alice, sim::Paused{}).at(seconds(9)).by(alice, sim::Resumed{});
        story.by(alice, returns(5, 1, AcquireOutcome::TimedOut));
        CHECK(story.end(Time4).verdict == Verdict::Held);
    }
}

TEST_CASE("properties: TIME-5 asks nothing of a client that gave its session up") {
    Story story;
    has_session(story);
    SECTION("closed") {
        story.at(seconds(2)).by(alice, CloseCalled{SessionId(5)});
        story.at(seconds(11)).by(alice, sim::DeadlinePassed{5});
        CHECK(story.end(Time5).verdict == Verdict::NotExercised);
    }
    SECTION("it does not, and never renews") {
        story.at(seconds(11)).by(alice, sim::DeadlinePassed{5});
        CHECK(story.end(Time5).verdict == Verdict::Violated);
    }
}

TEST_CASE("properties: TIME-6 lets a new lease count from any sending that was answered") {
    const bool is_repeat_answered = GENERATE(true, false);
    const Duration promised = shrink(cast().ttl, drift) - cast().margin;
    constexpr SessionId session(5);
    constexpr Nonce nonce(7);
    Story story;
    story.at(seconds(1)).by(alice, OpenSent{nonce, SendingNo(1), true});
    story.at(seconds(2)).by(alice, OpenSent{nonce, SendingNo(2), false});
    story.by(n1, SessionOpened{session, nonce, cast().ttl, alice});
    story.by(n1, RenewalAnswered{session, SendingNo(is_repeat_answered ? 2 : 1), alice, Term(1)});
    story.by(alice, SessionTold{session, nonce, LocalTime{1}});
    story.at(seconds(2) + promised).by(alice, sim::DeadlinePassed{5});
    CHECK(story.end(Time6).verdict == (is_repeat_answered ? Verdict::Held : Verdict::Violated));
}

TEST_CASE("properties: TIME-6 goes by the renewal that the deadline rests on") {
    const Duration promised = shrink(cast().ttl, drift) - cast().margin;
    const Duration least = promised * 3 / 4;
    Story story;
    has_session(story);
    story.at(seconds(3)).by(alice, RenewalSent{SessionId(5), SendingNo(2)}).at(seconds(4));
    const DeadlineMoved moves{SessionId(5), LocalTime{1}};
    SECTION("given up before its time") {
        story.by(n1, renews(5)).by(alice, moves);
        story.at(seconds(3) + least - tick).by(alice, sim::DeadlinePassed{5});
        CHECK(story.end(Time6).verdict == Verdict::Violated);
    }
    SECTION("not before") {
        story.by(n1, renews(5)).by(alice, moves);
        story.at(seconds(3) + least).by(alice, sim::DeadlinePassed{5});
        CHECK(story.end(Time6).verdict == Verdict::Held);
    }
    SECTION("counted from the answer instead of the sending") {
        story.by(n1, renews(5)).by(alice, moves);
        story.at(seconds(4) + promised).by(alice, sim::DeadlinePassed{5});
        CHECK(story.end(Time6).verdict == Verdict::Violated);
    }
    SECTION("two were answered, and nobody knows which answer came") {
        story.by(alice, RenewalSent{SessionId(5), SendingNo(3)}).by(n1, renews(5));
        story.by(n1, RenewalAnswered{SessionId(5), SendingNo(3), alice, Term(1)}).by(alice, moves);
        SECTION("the first") {
            story.at(seconds(3) + promised).by(alice, sim::DeadlinePassed{5});
        }
        SECTION("the second") {
            story.at(seconds(4) + promised).by(alice, sim::DeadlinePassed{5});
        }
        CHECK(story.end(Time6).verdict == Verdict::Held);
    }
}

TEST_CASE("properties: TIME-7 misses the checkpoints while a session waits for its end") {
    Story story(with_options());
    serves(story);
    story.by(n1, opened(5, alice));
    story.by(n1, granted(5, 1, 6));
    const auto expires_at = [&](Duration at) {
        story.at(at);
        does(story, 9);
        story.by(n1, expired(5, 9, 1));
    };
    const auto checkpoint_at = [&](Duration at) {
        story.at(at);
        does(story, 8);
        story.by(n1, LeasesCheckpointed{LogIndex(8), Term(1), 1});
    };
    SECTION("none at all") {
        expires_at(seconds(10));
        CHECK(story.end(Time7).verdict == Verdict::Violated);
    }
    SECTION("a session without a lock needs none") {
        story.by(n1, Released{lock, SessionId(5), RequestSeq(1), FencingToken(6), LogIndex(7)});
        expires_at(seconds(10));
        CHECK(story.end(Time7).verdict == Verdict::NotExercised);
    }
    SECTION("the last came in time") {
        checkpoint_at(seconds(9));
        expires_at(seconds(9) + stretch(milliseconds(1'500), drift) - stretch(seconds(1), drift) +
                   second_at_most);
        CHECK(story.end(Time7).verdict == Verdict::Held);
    }
    SECTION("the last came too early") {
        checkpoint_at(seconds(9));
        expires_at(seconds(9) + stretch(milliseconds(1'500), drift) - stretch(seconds(1), drift) +
                   second_at_most + tick);
        CHECK(story.end(Time7).verdict == Verdict::Violated);
    }
    SECTION("the session was there for too short a time") {
        expires_at(seconds(2) - tick);
        CHECK(story.end(Time7).verdict == Verdict::NotExercised);
    }
}

TEST_CASE("properties: TIME-7 takes entries that are written at once for one checkpoint") {
    const Duration apart = GENERATE(Duration(), tick);
    Story story(with_options());
    serves(story);
    for (const std::int64_t part : {0, 1}) {
        const auto index = static_cast<std::uint64_t>(7 + part);
        story.at(seconds(1) + apart * part);
        does(story, index);
        story.by(n1, LeasesCheckpointed{LogIndex(index), Term(1), 1});
    }
    CHECK((story.end(Time7).verdict == Verdict::Violated) == (apart == tick));
}

TEST_CASE("properties: TIME-8 counts who can answer a leader") {
    const Duration at_most = stretch(cast().election_timeout_max, drift) * 3;
    Story story;
    all_up(story);
    story.at(seconds(10)).by(n1, sim::LinkTroubled{n2, true, true});
    SECTION("one of two is a majority with it") {
        story.at(seconds(90));
        CHECK(story.end(Time8).verdict == Verdict::NotExercised);
    }
    SECTION("the other has stopped") {
        story.by(n3, sim::ProcessStopped{}).at(seconds(10) + at_most + tick);
        CHECK(story.end(Time8).verdict == Verdict::Violated);
    }
    SECTION("the other comes back") {
        story.by(n3, sim::ProcessStopped{}).at(seconds(10) + at_most);
        story.by(n3, sim::ProcessStarted{2}).at(seconds(90));
        CHECK(story.end(Time8).verdict == Verdict::Held);
    }
    SECTION("the other's last answers are slow") {
        // chaos of seed 131432: answers took 1.1 s, and came after the power had failed there.
        story.by(n3, sim::LinkTroubled{n1, true, false}).by(n3, sim::ProcessStopped{});
        story.at(seconds(20)).by(n3, sim::LinkTroubled{n1, false, false});
        const bool too_long = GENERATE(false, true);
        story.at(seconds(20) + at_most + (too_long ? tick : Duration{}));
        CHECK((story.end(Time8).verdict == Verdict::Violated) == too_long);
    }
    SECTION("the other cannot hear it, but answers late after its disk hung") {
        story.by(n3, sim::DiskStalled{true}).by(n1, sim::LinkTroubled{n3, true, true});
        story.at(seconds(11)).by(n3, sim::DiskStalled{false});
        const bool too_long = GENERATE(false, true);
        story.at(seconds(11) + at_most + (too_long ? tick : Duration{}));
        CHECK((story.end(Time8).verdict == Verdict::Violated) == too_long);
    }
    SECTION("the other's last answers were slow when it was cut off") {
        // storm of seed 58947: they had been lost, and were sent again.
        story.by(n3, sim::LinkTroubled{n1, true, false}).by(n3, sim::LinkTroubled{n1, true, true});
        story.at(seconds(90));
        CHECK(story.end(Time8).verdict == Verdict::NotExercised);
    }
    SECTION("the other still answers heartbeats that were delayed before a black hole") {
        const bool delayed = GENERATE(false, true);
        if (delayed) story.by(n1, sim::LinkTroubled{n3, true, false});
        story.by(n1, sim::LinkTroubled{n3, true, true}).at(seconds(10) + at_most + tick);
        CHECK(story.end(Time8).verdict == (delayed ? Verdict::NotExercised : Verdict::Violated));
    }
    SECTION("the other returns, and may answer late copies of heartbeats that it missed") {
        const bool heard = GENERATE(false, true);
        story.by(n3, sim::ProcessStopped{}).by(n1, sim::LinkTroubled{n3, true, true});
        if (!heard) story.by(n3, sim::LinkTroubled{n1, true, true});
        story.by(n3, sim::ProcessStarted{2}).at(seconds(10) + at_most + tick);
        CHECK(story.end(Time8).verdict == (heard ? Verdict::NotExercised : Verdict::Violated));
    }
    SECTION("the other's answers were lost, and it may answer late copies") {
        story.by(n3, sim::LinkTroubled{n1, true, true}).by(n1, sim::LinkTroubled{n3, true, true});
        story.by(n3, sim::LinkTroubled{n1, false, false}).at(seconds(10) + at_most + tick);
        CHECK(story.end(Time8).verdict == Verdict::NotExercised);
    }
    SECTION("the other cannot answer the delayed heartbeats") {
        story.by(n1, sim::LinkTroubled{n3, true, false}).by(n1, sim::LinkTroubled{n3, true, true});
        const bool stopped = GENERATE(false, true);
        if (stopped) story.by(n3, sim::ProcessStopped{});
        if (!stopped) story.by(n3, sim::LinkTroubled{n1, true, true});
        story.at(seconds(10) + at_most + tick);
        CHECK(story.end(Time8).verdict == Verdict::Violated);
    }
    SECTION("the leader stands still meanwhile") {
        story.by(n3, sim::ProcessStopped{}).by(n1, sim::Paused{}).at(seconds(20));
        story.by(n1, sim::Resumed{}).at(seconds(20) + at_most);
        CHECK(story.end(Time8).verdict == Verdict::Held);
    }
}

}  // namespace
}  // namespace lockstep::properties::test
