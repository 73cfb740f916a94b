#include "properties/facts/run_state.hpp"

#include "tests/properties/story.hpp"
#include "tests/support/catch.hpp"

#include <vector>

namespace lockstep::properties::test::run_state_tests {
namespace {

using Reason = RunState::Reason;

struct Run : RunState::Listener {
    Run() { facts.add(*this); }
    void by(sim::ProcessId process, const auto& event, std::uint32_t group = GroupStamp::no_group) {
        ++ordinal;
        facts.on({{sim::SimTime() + seconds(static_cast<std::int64_t>(ordinal)), process, ordinal},
                  group},
                 event);
    }
    void gets(sim::ProcessId client, std::uint64_t session, std::uint64_t token,
              LockId which = lock, std::uint32_t group = GroupStamp::no_group) {
        const SessionId id(session);
        by(client, events::AcquireCalled{which, id, {}, {}}, group);
        by(n1, events::Granted{which, id, {}, FencingToken(token)}, group);
        by(client, events::GrantTold{which, id, {}, FencingToken(token), {}}, group);
        by(client, events::AcquireReturned{which, id, {}, events::AcquireOutcome::Granted}, group);
    }
    void on_holder_gone(const Stamp& /*stamp*/, const RunState::Hold& /*hold*/,
                        Reason why) override {
        gone.push_back(why);
    }

    RunState facts;
    std::uint64_t ordinal = 0;
    std::vector<Reason> gone;
};

TEST_CASE("properties: a run's state forgets a hold when both sides have ended it") {
    Run run;
    run.gets(alice, 5, 7);
    CHECK(run.facts.holder(lock)->client == alice);
    CHECK(run.facts.waits().empty());
    run.by(alice, events::ReleaseCalled{lock, SessionId(5), FencingToken(7)});
    CHECK(run.facts.holder(lock) == nullptr);
    CHECK(run.facts.find(lock, SessionId(5), FencingToken(7))->is_granted());
    run.by(n1, released(5, 1, 7, 8));
    CHECK(run.facts.holds().empty());
    CHECK(run.gone == std::vector{Reason::Released});
}

TEST_CASE("properties: a holder loses its lock once, whichever events show that") {
    Run run;
    run.gets(alice, 5, 7);
    if (GENERATE(false, true)) run.by(n1, expired(5, 8, 1));
    run.gets(bob, 6, 9);
    run.by(alice,
           events::LossTold{lock, SessionId(5), FencingToken(7), events::LossReason::SessionOver});
    CHECK(run.gone == std::vector{Reason::Lost});
    CHECK(run.facts.holder(lock)->client == bob);
}

TEST_CASE("properties: the end of a session leaves the same number in another group alone") {
    Run run;
    run.gets(alice, 5, 7, lock, 0);
    run.gets(bob, 5, 7, LockId(2), 1);
    run.by(n1, expired(5, 8, 1), 1);
    CHECK(run.facts.holder(lock) != nullptr);
    CHECK(run.facts.holder(LockId(2)) == nullptr);
}

TEST_CASE(
    "properties: a renewal saves a hold after its session's deadline, but not after its own") {
    const bool is_own = GENERATE(false, true);
    Run run;
    run.gets(alice, 5, 7);
    run.by(alice,
           sim::DeadlinePassed{is_own ? events::grant_deadline_key(lock, FencingToken(7)) : 5});
    CHECK(run.facts.holder(lock)->suspended);
    run.by(alice, events::DeadlineMoved{SessionId(5), {}});
    CHECK(run.facts.holder(lock)->suspended.has_value() == is_own);
}

TEST_CASE("properties: a stall outlasts a restart, but waits and holds do not") {
    Run run;
    run.gets(alice, 5, 7);
    run.by(alice, events::AcquireCalled{LockId(2), SessionId(5), {}, {}});
    run.by(alice, sim::Paused{{}, 2});
    run.by(alice, sim::ProcessStopped{});
    run.by(alice, sim::ProcessStarted{});
    CHECK(run.facts.holds_of(alice).empty());
    CHECK(run.facts.waits_of(alice).empty());
    CHECK(run.gone == std::vector{Reason::Crash});
    CHECK_FALSE(run.facts.is_healthy(alice, sim::SimTime() + seconds(100), seconds(1)));
}

}  // namespace
}  // namespace lockstep::properties::test::run_state_tests
