#include "core/base/prng.hpp"
#include "tests/properties/story.hpp"
#include "tests/support/catch.hpp"

#include <algorithm>
#include <cstdint>
#include <functional>

namespace lockstep::properties::test::luck {
namespace {

using enum PropertyId;

constexpr Duration tick = milliseconds(50);

/// An election between n1 and n2, who need each other's votes. Their ticks are in phase, and each
/// campaign restarts both timers.
struct Election {
    explicit Election(bool n2_lacks_entry = false) : n2_lacks(n2_lacks_entry), story(setup()) {
        story.by(n1, sim::ProcessStarted{1}).by(n2, sim::ProcessStarted{1}).healed();
        if (n2_lacks) story.by(n1, entry(1, 1, 1));
    }

    static Setup setup() {
        Setup setup = cast();
        setup.election_timeout_min = tick * 4;
        setup.election_timeout_max = tick * 8;
        setup.heartbeat = tick;
        setup.vote_time = milliseconds(6);
        return setup;
    }

    void campaigns(sim::ProcessId server) {
        story.at(now).by(server, events::VoteCast{Term(term), server});
    }

    /// The servers wait this many ticks. Returns true if one of them wins.
    bool round(std::int64_t first, std::int64_t second) {
        now += tick * std::min(first, second);
        ++term;
        if (first <= second) campaigns(n1);
        if (second <= first) campaigns(n2);
        if (first == second || (second < first && n2_lacks)) return false;
        const sim::ProcessId winner = first < second ? n1 : n2;
        story.by(first < second ? n2 : n1, events::VoteCast{Term(term), winner});
        story.by(winner, leads(term));
        return true;
    }

    /// Returns the codes of the violated properties.
    std::string alarms() {
        std::string codes;
        for (const Report& report : story.at(now).end())
            if (report.verdict == Verdict::Violated)
                codes += (codes.empty() ? "" : " ") + std::string(code_of(report.id));
        return codes;
    }

    const bool n2_lacks;
    Story story;
    Duration now;
    std::uint64_t term = 1;
};

/// Returns how many of the elections took longer than AVAIL-3 allows without bad luck.
std::uint64_t elect_at_random(std::uint64_t seeds) {
    std::uint64_t slow = 0;
    for (std::uint64_t seed = 1; seed <= seeds; ++seed) {
        Prng prng(seed);
        const auto draw = [&] { return 5 + static_cast<std::int64_t>(prng.below(4)); };
        Election election(seed % 2 == 0);
        for (bool won = false; !won;) {
            const std::int64_t first = draw();
            won = election.round(first, draw());
        }
        if (election.now > seconds(2)) ++slow;
        if (const std::string alarms = election.alarms(); !alarms.empty())
            FAIL("seed " << seed << ": " << alarms);
    }
    return slow;
}

}  // namespace

TEST_CASE("luck: random timeouts raise no alarm") {
    CHECK(elect_at_random(20'000) > 100);
}

TEST_CASE("luck: random timeouts raise no alarm in a million elections", "[long]") {
    CHECK(elect_at_random(1'000'000) > 10'000);
}

TEST_CASE("luck: ties are forgiven until chance cannot explain them") {
    const auto after_ties = [](int ties, bool vary) {
        Election election;
        for (int i = 0; i < ties; ++i) {
            const int ticks = vary ? 7 + i % 2 : 8;
            election.round(ticks, ticks);
        }
        election.round(5, 6);
        return election.alarms();
    };
    CHECK(after_ties(4, false).empty());
    CHECK(after_ties(12, true).empty());  // longer than the limit of LIVE-1
    CHECK(after_ties(12, false) == "AVAIL-3 LIVE-1");
    CHECK(after_ties(30, true) == "AVAIL-3 LIVE-1");
}

TEST_CASE("luck: only a leader excuses the other time limits") {
    Election election(true);
    for (int i = 0; i < 20; ++i) election.round(8, 6);
    SECTION("there is none") {
        election.story.by(n1, sim::ProcessStopped{});
        CHECK(election.alarms() == "LIVE-1");
    }
    SECTION("there is one") {
        election.round(5, 6);
        CHECK(election.story.end(Live1).verdict == Verdict::Excused);
    }
    SECTION("and not for long") {
        election.round(5, 6);
        election.story.by(alice, sim::ProcessStarted{1}).at(seconds(60)).by(alice, opens(5));
        election.now = seconds(90);
        CHECK(election.alarms() == "AVAIL-1");
    }
}

TEST_CASE("luck: a round is not forgiven if nothing stood in the candidate's way") {
    const auto verdict = [](const std::function<void(Election&)>& spoil) -> Verdict {
        Election election;
        for (int i = 0; i < 8; ++i) {
            election.now += tick * 6;
            ++election.term;
            election.campaigns(n1);
            spoil(election);
        }
        election.round(5, 6);
        return election.story.end(Avail3).verdict;
    };
    const auto loses_message_to = [](sim::ProcessId peer) {
        return [peer](Election& e) { e.story.by(n1, sim::LinkHiccup{peer, {}}); };
    };
    CHECK(verdict([](Election&) {}) == Verdict::Violated);
    CHECK(verdict(loses_message_to(n2)) == Verdict::Held);
    CHECK(verdict(loses_message_to(n3)) == Verdict::Violated);
    CHECK(verdict([](Election& e) {
              e.now += tick * 2;  // long after it was asked for its vote
              e.campaigns(n2);
          }) == Verdict::Violated);
}

TEST_CASE("luck: a tie excuses one timeout, and no sleep after it") {
    Election election;
    election.round(8, 8);
    election.round(40, 41);
    const std::string evidence = election.story.end(Avail3).first.value_or(Violation()).evidence;
    CHECK(evidence.contains("bad luck explains another 0.46"));
}

TEST_CASE("properties: LIVE-4 objects if the fresh client gets no session") {
    const auto verdict = [](Duration end, const auto&... answer) -> Verdict {
        Story story;
        story.healed().by({}, sim::Probing{}).by(carol, opens(5));
        (story.by(carol, answer), ...);
        return story.at(end).end(Live4).verdict;
    };
    using events::Limit, events::LimitMet, events::Operation;
    CHECK(verdict(seconds(30)) == Verdict::Violated);
    CHECK(verdict(seconds(20)) == Verdict::NotExercised);
    CHECK(verdict(seconds(30), LimitMet{Limit::Pending, Operation::Open, carol}) ==
          Verdict::NotExercised);
}

}  // namespace lockstep::properties::test::luck
