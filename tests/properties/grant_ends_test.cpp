#include "properties/facts/testimony.hpp"
#include "tests/properties/story.hpp"
#include "tests/support/catch.hpp"

#include <functional>
#include <string>

namespace lockstep::properties::test::grant_ends {
namespace {

using enum PropertyId;
using Step = std::function<void(Story&)>;

constexpr SessionId session(5);

sim::SimTime second(std::int64_t n) {
    return sim::SimTime() + seconds(n);
}

/// Returns the kind of the violation, or else the verdict.
template <class AnyStory>
std::string result(AnyStory&& story, PropertyId id) {
    const Report report = story.end(id);
    if (report.forgone) return "unjudged";
    return report.verdict == Verdict::Violated && report.first
               ? report.first->kind
               : std::string(to_string(report.verdict));
}

/// Alice asks at once, and a service without sessions grants her the lock at 30 s.
Story long_wait(const Setup& setup = cast()) {
    Story story(setup);
    story.by(alice, acquires(5, 1, Duration::max())).at(seconds(30)).by(n1, granted(5, 1, 7));
    return story;
}

Story holding(const Setup& setup = cast()) {
    Story story = long_wait(setup);
    story.hears(alice, {LeaseCounts{session, second(29), LeaseCounts::Source::Attempt}});
    story.by(alice, told(5, 1, 7));
    return story;
}

const Step expires = [](Story& s) { s.by(n1, expired(5, 9, 0)); };
const Step releases = [](Story& s) { s.by(n1, released(5, 1, 7, 9)); };
const Step closes = [](Story& s) { s.by(n1, closed(5, 9)); };
const Step cancels = [](Story& s) {
    s.by(n1, cancelled(5, 1, 9, events::CancelEffect::ReleasedGrant));
};

template <class AnyStory>
std::string ending(AnyStory&& story, Duration at, const Step& end, PropertyId id = Lock3) {
    end(story.at(at));
    return result(story, id);
}

TEST_CASE("grant-ends: the first lease counts from the granted attempt, whatever ends it") {
    for (const Step& end : {expires, releases, closes, cancels}) {
        CHECK(ending(holding(), milliseconds(38'899), end).ends_with("ed-early"));
        CHECK(ending(holding(), milliseconds(38'900), end) == "held");
        Story given_up = holding();
        given_up.by(alice, events::ReleaseCalled{lock, session, FencingToken(7)});
        CHECK(ending(given_up, seconds(31), end) == "not exercised");
        Story crashed = holding();
        crashed.by(alice, sim::ProcessStopped{});
        CHECK(ending(crashed, seconds(31), end).ends_with("ed-early"));
        Story drifting = holding();
        drifting.breaks(Assumption::ClockRate, sim::ProcessKind::Server);
        CHECK(ending(drifting, seconds(31), end) == "excused");
    }
}

TEST_CASE("grant-ends: each end counts as a check, also a release") {
    Story released_once = holding();
    released_once.by(alice, events::ReleaseCalled{lock, session, FencingToken(7)});
    releases(released_once);
    CHECK(released_once.end(Grant1).checks == holding().end(Grant1).checks + 1);
}

TEST_CASE("grant-ends: an end is judged when its client learns of the grant, and not otherwise") {
    for (const bool learns : {true, false}) {
        Story story = long_wait();
        expires(story.at(seconds(31)));
        story.hears(alice, {LeaseCounts{session, second(29)}});
        if (learns) story.by(alice, told(5, 1, 7));
        CHECK(result(story, Lock3) == (learns ? "expired-early" : "not exercised"));
    }
}

TEST_CASE("grant-ends: an end is not called right if nothing shows when the lease began") {
    const auto silent = [] {
        Story story = long_wait();
        story.by(alice, told(5, 1, 7));
        return story;
    };
    CHECK(ending(silent(), seconds(35), expires) == "unjudged");
    CHECK(ending(silent(), seconds(40), expires) == "held");
}

TEST_CASE("grant-ends: a lease counts from the renewal that was answered") {
    const auto renewed = [](bool names_answer) {
        Story story = holding();
        for (const std::int64_t at : {33, 35})
            story.at(seconds(at)).by(alice, events::RenewalSent{session, SendingNo(1)});
        if (names_answer) story.hears(alice, {LeaseCounts{session, second(33)}});
        story.by(alice, events::DeadlineMoved{session, {}});
        return story;
    };
    CHECK(ending(renewed(true), seconds(42), expires) == "expired-early");
    CHECK(ending(renewed(true), seconds(43), expires) == "held");
    CHECK(ending(renewed(false), seconds(43), expires) == "expired-early");
}

TEST_CASE("grant-ends: a restored cluster must wait for the old leases") {
    const Step grants_again = [](Story& s) { s.by(n2, granted(6, 1, 1'000)); };
    const auto restored = [] {
        Story story = holding();
        story.hears(n2, {Restored{}});
        return story;
    };
    CHECK(ending(restored(), seconds(38), grants_again) == "ended-early");
    for (const PropertyId id : {Lock3, Lock1, Grant1})
        CHECK(ending(restored(), seconds(39), grants_again, id) == "held");
}

TEST_CASE("grant-ends: with sessions, only an expiry or the limit on holds needs no request") {
    const auto with_session = [] {
        Setup setup = cast();
        setup.hold_max = seconds(5);
        Story story(setup);
        story.by(alice, opens(5)).by(n1, opened(5, alice)).by(alice, acquires(5, 1, seconds(1)));
        story.by(n1, granted(5, 1, 7)).by(alice, told(5, 1, 7));
        return story;
    };
    for (const Step& end : {releases, closes, cancels}) {
        CHECK(ending(with_session(), seconds(1), end, Grant1) == "ended-unasked");
        Story lost = with_session();
        lost.by(alice, loss(5, 7));
        CHECK(ending(lost, seconds(1), end, Grant1) == "held");
    }
    const Step limits = [](Story& s) { s.by(n1, hold_ended(5, 1, 7, 9)); };
    CHECK(ending(with_session(), seconds(4), limits) == "hold-cut-short");
    CHECK(ending(with_session(), seconds(5), limits) == "not exercised");
}

}  // namespace
}  // namespace lockstep::properties::test::grant_ends
