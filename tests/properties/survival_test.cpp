#include "tests/properties/pairs.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::properties::test::survival {
namespace {

/// Alice gets the lock at second 1. Returns true if LIVE-5 objects to what follows.
bool objects_to(bool must_survive, auto follows) {
    Setup setup = cast();
    setup.must_survive = must_survive;
    Story story(setup);
    all_up(story);
    story.at(seconds(1)).by(alice, told(5, 1, 7)).at(seconds(5));
    follows(story);
    return story.end(PropertyId::Live5).verdict == Verdict::Violated;
}

}  // namespace

TEST_CASE("survival: a healthy holder that loses its lock violates LIVE-5, if the scenario asks") {
    const auto learns = [](Story& story) { story.by(alice, loss(5, 7)); };
    CHECK(objects_to(true, learns));
    CHECK_FALSE(objects_to(false, learns));
    CHECK(objects_to(true, [](Story& story) { story.by(n1, expired(5, 9, 1)); }));
    const auto freed = [](std::uint64_t token) {
        return objects_to(true, [token](Story& story) {
            story.by(n1, events::Released{lock, SessionId(5), RequestSeq(1), FencingToken(token),
                                          LogIndex(9)});
        });
    };
    CHECK(freed(7));
    CHECK_FALSE(freed(6));
}

TEST_CASE("survival: a release, a limit on holds and the holder's own pause are no such loss") {
    CHECK_FALSE(objects_to(true, [](Story& story) {
        story.by(alice, events::ReleaseCalled{lock, SessionId(5), FencingToken(7)});
        story.by(n1, expired(5, 9, 1));
    }));
    CHECK_FALSE(objects_to(true, [](Story& story) {
        story.by(alice, events::LossTold{lock, SessionId(5), FencingToken(7),
                                         events::LossReason::HoldEnded});
    }));
    const auto after_pause = [](Duration later) {
        return objects_to(true, [later](Story& story) {
            story.by(alice, sim::Paused{}).at(seconds(30)).by(alice, sim::Resumed{});
            story.at(seconds(30) + later).by(alice, loss(5, 7));
        });
    };
    CHECK_FALSE(after_pause({}));
    CHECK(after_pause(cast().ttl * 2));
}

TEST_CASE("survival: with no_interruptions, a paused holder counts, and a dead one does not") {
    const auto objects_after = [](const auto& fault) {
        Setup setup = cast();
        setup.must_survive = setup.no_interruptions = true;
        Story story(setup);
        all_up(story);
        story.at(seconds(1)).by(alice, told(5, 1, 7)).at(seconds(5)).by(alice, fault);
        story.at(seconds(30)).by(n1, expired(5, 9, 1));
        return story.end(PropertyId::Live5).verdict == Verdict::Violated;
    };
    CHECK(objects_after(sim::Paused{}));
    CHECK_FALSE(objects_after(sim::ProcessStopped{}));
}

}  // namespace lockstep::properties::test::survival
