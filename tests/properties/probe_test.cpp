// How long LIVE-4 waits for a lock that other clients have had.
#include "tests/properties/story.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::properties::test::probe {
namespace {

constexpr LockId mail{2};

/// The lease is 60 s, and the fresh client asks at second 90. An election may take 20 s.
struct Probed {
    static Setup long_lease() {
        Setup setup = cast();
        setup.ttl = seconds(60);
        return setup;
    }
    Probed() {
        story.at(seconds(90)).by(sim::ProcessId(), sim::Probing{});
        story.by(carol, acquires(8, 1, Duration::max()));
    }
    void bob_releases() {
        story.by(bob, events::ReleaseCalled{lock, SessionId(6), FencingToken(20)});
        story.by(bob, events::ReleaseReturned{lock, SessionId(6), FencingToken(20),
                                              events::AnswerStatus::Ok});
    }
    void asks_for_mail() {
        story.by(carol, events::AcquireCalled{mail, SessionId(8), RequestSeq(2), Duration::max()});
    }
    Verdict at_end(std::int64_t second) {
        return story.at(seconds(second)).end(PropertyId::Live4).verdict;
    }

    Story story{long_lease()};
};

TEST_CASE("properties: LIVE-4 waits for a lease only if the last holder has not released") {
    Probed run;
    run.story.at(seconds(100));
    SECTION("the lease may still run") {
        run.story.by(bob, told(6, 1, 20));
        CHECK(run.at_end(170) == Verdict::NotExercised);
    }
    SECTION("the lease is long over") {
        run.story.by(bob, told(6, 1, 20));
        CHECK(run.at_end(190) == Verdict::Violated);
    }
    SECTION("the holder has released") {
        run.story.by(bob, told(6, 1, 20));
        run.bob_releases();
        CHECK(run.at_end(140) == Verdict::Violated);
    }
    SECTION("no client knows of the grant") {
        run.story.by(n1, granted(6, 1, 20));
        CHECK(run.at_end(140) == Verdict::Violated);
    }
}

TEST_CASE("properties: LIVE-4 blames no lock for the time that another one's holder has cost") {
    const bool had_holder = GENERATE(true, false);
    Probed run;
    if (had_holder) run.story.by(bob, told(6, 1, 20));
    run.story.at(seconds(170)).by(carol, told(8, 1, 21));
    run.asks_for_mail();
    CHECK(run.at_end(171) == (had_holder ? Verdict::Held : Verdict::Violated));
}

}  // namespace
}  // namespace lockstep::properties::test::probe
