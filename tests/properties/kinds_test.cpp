#include "tests/properties/pairs.hpp"
#include "tests/support/catch.hpp"

/// Each story breaks a promise in one particular way if `bad` is set, and keeps it otherwise.
namespace lockstep::properties::test::kinds {

void objects(PropertyId id, const std::string& kind, void (*tell)(Story&, bool bad)) {
    for (const bool bad : {true, false}) {
        Setup setup = cast();
        setup.request_time = milliseconds(20);
        setup.tail_entries = 10'000;
        setup.entry_time = milliseconds(200);
        Story story(setup);
        all_up(story);
        does(story, 1);
        has_session(story);
        for (const sim::ProcessId server : {n1, n2, n3}) story.by(server, durable(1, 1));
        tell(story.at(seconds(30)), bad);
        const Report report = story.end(id);
        INFO(kind);
        CHECK((report.verdict == Verdict::Violated && report.first ? report.first->kind : "") ==
              (bad ? kind : ""));
    }
}

constexpr SessionId session(5);

TEST_CASE("properties: AVAIL-1 times renewals also if only clients report sessions") {
    const bool late = GENERATE(true, false);
    Setup setup = cast();
    setup.request_time = milliseconds(20);
    Story story(setup);
    all_up(story);
    does(story, 1);
    story.by(alice, events::SessionTold{session, Nonce(5), LocalTime::never()});
    for (int i = 30; i < 40; ++i) {
        story.at(seconds(i)).by(alice, events::RenewalSent{session, SendingNo(i)});
        story.at(seconds(i) + milliseconds(late ? 21 : 20) + setup.heartbeat / 10)
            .by(alice, events::DeadlineMoved{session, {}});
    }
    CHECK((story.end(PropertyId::Avail1).verdict == Verdict::Violated) == late);
}

TEST_CASE("properties: answers that are late, refused without need, or worth nothing") {
    objects(PropertyId::Avail1, "usually-late", [](Story& s, bool bad) {
        for (int i = 30; i < 40; ++i) {
            s.at(seconds(i)).by(alice, events::RenewalSent{session, SendingNo(i)});
            s.at(seconds(i) + milliseconds(bad ? 21 : 20) + cast().heartbeat / 10)
                .by(alice, events::DeadlineMoved{session, {}});
        }
    });
    objects(PropertyId::Avail1, "renewal-refused", [](Story& s, bool bad) {
        if (!bad) s.by(n1, events::RenewalReceived{session, SendingNo(2), alice, Term(1)});
        s.by(n1, events::LimitMet{events::Limit::Pending, events::Operation::KeepAlive, alice,
                                  session});
    });
    objects(PropertyId::Avail1, "open-unanswered", [](Story& s, bool bad) {
        s.by(n1, sim::DiskTroubled{true}).by(n1, sim::DiskStalled{bad});
        s.by(bob, opens(7)).at(seconds(100));
    });
    objects(PropertyId::Live2, "grant-not-told", [](Story& s, bool bad) {
        s.by(alice, acquires(5, 1, Duration::max())).by(n1, granted(5, 1, 6));
        s.at(seconds(41)).by(alice, events::DeadlineMoved{session, {}});
        if (!bad) s.by(alice, told(5, 1, 6));
        s.at(seconds(44)).by(alice, events::DeadlineMoved{session, {}});
    });
    objects(PropertyId::Grant2, "false-limit", [](Story& s, bool bad) {
        s.by(alice, acquires(5, 1, Duration::max())).at(seconds(bad ? 35 : 30));
        s.by(alice, acquires(5, 2, {}))
            .by(alice, returns(5, 2, events::AcquireOutcome::LimitReached));
    });
    objects(PropertyId::Lock3, "answer-did-not-renew", [](Story& s, bool bad) {
        s.by(n1, proposes_expiry(5, 6, 1)).by(alice, events::RenewalSent{session, SendingNo(2)});
        if (bad) s.by(n1, events::RenewalAnswered{session, SendingNo(2), alice, Term(1)});
        s.by(n1, expired(5, 6, 1));
    });
}

TEST_CASE("properties: a refusal or a backlog excuses only what it delays") {
    objects(PropertyId::Avail1, "renewal-unanswered", [](Story& s, bool bad) {
        using enum events::Operation;
        s.by(alice, events::RenewalSent{session, SendingNo(2)});
        s.by(n1, events::RenewalReceived{session, SendingNo(2), alice, Term(1)});
        s.by(n1,
             events::LimitMet{events::Limit::Pending, bad ? Acquire : KeepAlive, alice, session});
        s.at(seconds(100));
    });
    objects(PropertyId::Avail4, "follower-lags", [](Story& s, bool bad) {
        for (int i = 2; i < 300; ++i) {
            s.at(seconds(30) + milliseconds(100) * i).by(n1, entry(i, 1, i));
            s.by(n1, durable(i, 1)).by(n3, durable(i, 1));
            if (!bad) s.by(n2, durable(i / 2, 1));
        }
    });
}

TEST_CASE("properties: elections get more time only if votes are slow") {
    const auto too_long = [](Duration vote, Duration vacancy) {
        Setup setup = cast();
        setup.vote_time = vote;
        Story story(setup);
        all_up(story);
        does(story, 1);
        story.at(seconds(30)).by(n1, events::SteppedDown{Term(1), {}});
        story.at(seconds(30) + vacancy).by(n2, leads(2, 1));
        return story.end(PropertyId::Avail3).verdict == Verdict::Violated;
    };
    CHECK(too_long(milliseconds(250), seconds(15)));
    CHECK(!too_long(milliseconds(300), seconds(15)));
    CHECK(too_long(milliseconds(300), seconds(40)));
    CHECK(!too_long(milliseconds(1'100), seconds(400)));
}

TEST_CASE("properties: a dishonest disk does not excuse everything") {
    objects(PropertyId::Raft7, "damaged-log-discarded", [](Story& s, bool bad) {
        s.breaks(Assumption::DiskHonest, sim::ProcessKind::Server)
            .by(n2, events::TornTailCut{bad ? 0U : 60U});
    });
    objects(PropertyId::Avail4, "follower-not-repaired", [](Story& s, bool bad) {
        s.breaks(Assumption::DiskHonest, sim::ProcessKind::Server);
        s.by(n2, sim::ProcessStopped{}).by(n2, sim::ProcessStarted{2}).by(n2, events::Recovered{});
        s.at(seconds(bad ? 60 : 31)).by(n2, durable(1, 1));
    });
}

TEST_CASE("properties: snapshots that are sent or written without need") {
    static constexpr events::SnapshotSent sent{n2, LogIndex(9), Term(1)};
    objects(PropertyId::Cost1, "snapshots-to-dead-server", [](Story& s, bool bad) {
        s.by(n2, sim::ProcessStopped{});
        for (int i = 0; i < (bad ? 9 : 2); ++i) s.by(n1, sim::LinkWasReset{n2}).by(n1, sent);
    });
    objects(PropertyId::Cost1, "snapshot-to-healthy-server", [](Story& s, bool bad) {
        if (!bad) s.by(n2, sim::ProcessStopped{}).by(n2, sim::ProcessStarted{2});
        s.by(n1, sent);
    });
    objects(PropertyId::Cost2, "rewrites-queue-up", [](Story& s, bool bad) {
        s.by(n1, events::Compacted{LogIndex(bad ? 9 : 3)});
        for (std::uint64_t i = 1; i < 9; ++i)
            s.by(n1, events::WouldRecover{Term(1), n1, LogIndex(i), Term(1), false});
    });
}

}  // namespace lockstep::properties::test::kinds
