#include "tests/properties/pairs.hpp"
#include "tests/support/catch.hpp"

#include <initializer_list>

namespace lockstep::properties::test {
namespace members {
namespace {

using Servers = std::initializer_list<sim::ProcessId>;

events::ServerSet set_of(Servers servers) {
    events::ServerSet set;
    for (const sim::ProcessId server : servers) set.value |= events::only(server).value;
    return set;
}

Setup changing(Servers voters = {n1, n2, n3}) {
    Setup setup = cast();
    setup.first_voters = set_of(voters);
    return setup;
}

/// n1 leads term 1, and has appended its first entry.
void elected(Story& story, Servers voters = {n1, n2, n3}) {
    for (const sim::ProcessId server : {n1, n2, n3})
        story.by(server, sim::ProcessStarted{1})
            .by(server, events::MembersChanged{{}, set_of(voters), {}});
    story.by(n1, leads(1)).by(n1, entry(1, 1, 1));
}

void changes(Story& story, std::uint64_t index, Servers voters, Servers learners = {}) {
    story.by(n1, entry(index, 1, index))
        .by(n1, events::MembersChanged{LogIndex(index), set_of(voters), set_of(learners)});
}

void commit(Story& story, std::uint64_t index) {
    story.by(n1, commits(index, 1, index));
}

void objects(const std::string& kind, void (*tell)(Story&, bool bad),
             const Setup& setup = changing(), PropertyId id = PropertyId::Raft9) {
    for (const bool bad : {true, false}) {
        Story story(setup);
        tell(story, bad);
        const Report report = story.end(id);
        INFO(kind);
        REQUIRE(report.verdict == (bad ? Verdict::Violated : Verdict::Held));
        if (report.first && id == PropertyId::Raft9) CHECK(report.first->kind == kind);
    }
}

void removes_n3(Story& story, bool too_early) {
    elected(story);
    if (!too_early) commit(story, 1);
    changes(story, 2, {n1, n2});
}

TEST_CASE("properties: COST-1 does not take a removed server for a steady one") {
    const auto verdict = [](sim::ProcessId from, sim::ProcessId to) -> Verdict {
        Setup setup = changing();
        setup.tail_entries = 10'000;
        Story story(setup);
        removes_n3(story, false);
        commit(story, 2);
        story.by(n1, applies(1, 1)).by(to, durable(1, 1)).by(n3, sim::Paused{});
        story.at(seconds(30)).by(n3, sim::Resumed{});
        story.by(from, events::SnapshotSent{to, LogIndex(2), Term(1)});
        return story.end(PropertyId::Cost1).verdict;
    };
    CHECK(verdict(n1, n2) == Verdict::Violated);
    CHECK(verdict(n3, n2) == Verdict::Held);
    CHECK(verdict(n1, n3) == Verdict::Held);
}

TEST_CASE("properties: AVAIL-1 lets a removed server cause an election only if it was asked to") {
    const auto verdict = [](sim::ProcessId asked, std::uint64_t campaigns_in, Duration wait,
                            bool has_rival = false) -> Verdict {
        Story story(changing());
        for (const sim::ProcessId process : {n1, n2, n3, alice})
            story.by(process, sim::ProcessStarted{1});
        elected(story);
        commit(story, 1);
        story.by(n1, events::TransferBegan{Term(1), asked}).by(n3, sim::Paused{});
        changes(story, 2, {n1, n2});
        commit(story, 2);
        story.at(seconds(59)).by(alice, acquires(5, 1, Duration()));
        story.by(alice, returns(5, 1, events::AcquireOutcome::Held)).at(seconds(60));
        story.by(n3, sim::Resumed{}).by(n3, events::VoteCast{Term(campaigns_in), n3});
        if (has_rival) story.by(n2, events::VoteCast{Term(2), n2});
        story.by(n1, events::SteppedDown{Term(1), events::StepDownReason::HigherTerm});
        story.by(alice, acquires(5, 2, Duration())).at(seconds(60) + wait);
        return story.end(PropertyId::Avail1).verdict;
    };
    CHECK(verdict(n3, 2, seconds(4)) == Verdict::Held);
    CHECK(verdict(n3, 2, seconds(60)) == Verdict::Violated);
    CHECK(verdict(n2, 2, seconds(4)) == Verdict::Violated);
    CHECK(verdict(n3, 3, seconds(4)) == Verdict::Violated);
    CHECK(verdict(n3, 2, seconds(4), true) == Verdict::Violated);
}

TEST_CASE("properties: a leader changes one member at a time") {
    objects("change-before-own-commit", removes_n3);
    objects("two-changes-at-once", [](Story& s, bool bad) {
        removes_n3(s, false);
        if (!bad) commit(s, 2);
        changes(s, 3, {n1});
    });
    objects("voters-jump", [](Story& s, bool bad) {
        elected(s);
        commit(s, 1);
        if (bad) changes(s, 2, {n1});
        if (!bad) changes(s, 2, {n1, n3});
    });
    objects("removed-server-returns", [](Story& s, bool bad) {
        removes_n3(s, false);
        commit(s, 2);
        if (bad) changes(s, 3, {n1, n2}, {n3});
    });
    objects("change-without-majority", [](Story& s, bool bad) {
        elected(s);
        commit(s, 1);
        s.at(seconds(30)).by(bad ? n2 : n3, sim::ProcessStopped{}).at(seconds(60));
        changes(s, 2, {n1, n2});
    });
}

TEST_CASE("properties: a new voter must have been a learner") {
    objects(
        "voters-jump",
        [](Story& s, bool bad) {
            elected(s, {n1, n2});
            commit(s, 1);
            if (!bad) changes(s, 2, {n1, n2}, {n3});
            if (!bad) commit(s, 2);
            changes(s, bad ? 2 : 3, {n1, n2, n3});
        },
        changing({n1, n2}));
}

TEST_CASE("properties: a server counts on the members in its log") {
    objects("members-not-in-log", [](Story& s, bool bad) {
        removes_n3(s, false);
        s.by(n2, entry(1, 1, 1)).by(n2, entry(2, 1, 2));
        if (!bad) s.by(n2, events::MembersChanged{LogIndex(2), set_of({n1, n2}), {}});
        s.by(n2, durable(2, 1));
    });
}

TEST_CASE("properties: the disk of a learner is no part of a majority") {
    objects(
        "learner",
        [](Story& s, bool bad) {
            elected(s, {n1, n2});
            commit(s, 1);
            changes(s, 2, {n1, n2}, {n3});
            s.by(n1, entry(3, 1, 3)).by(n1, durable(3, 1)).by(bad ? n3 : n2, durable(3, 1));
            s.by(n1, answers(5, 1, 3, events::AnswerStatus::Granted, 3));
        },
        changing({n1, n2}), PropertyId::Quorum1);
}

TEST_CASE("properties: the wait for a group's session is a wait for the lock") {
    for (const bool opens : {true, false}) {
        Setup setup = cast();
        setup.served_within = seconds(5);
        Story story(setup);
        story.at(seconds(1)).by(alice, events::SessionAwaited{lock, false}).at(seconds(7));
        if (opens)
            story.by(alice, acquires(5, 1, Duration::max()))
                .by(alice, returns(5, 1, events::AcquireOutcome::Granted));
        CHECK(story.end(PropertyId::Live5).verdict == Verdict::Violated);
    }
    Story story;
    story.healed().by({}, sim::Probing{}).by(carol, events::SessionAwaited{lock, false});
    CHECK(story.at(seconds(100)).end(PropertyId::Live4).verdict == Verdict::Violated);
}

}  // namespace
}  // namespace members

Pairs member_pairs() {
    using enum PropertyId;
    return {{Raft9,
             {[](Story& story) { members::removes_n3(story, true); },
              [](Story& story) { members::removes_n3(story, false); },
              "before it had committed an entry of its own term", members::changing()}}};
}

}  // namespace lockstep::properties::test
