#include "extras/compare/vacancy.hpp"

#include "tests/support/catch.hpp"

namespace lockstep::test {
namespace {

constexpr LockId job(1);
constexpr sim::ProcessId server(1);
constexpr sim::ProcessId ann(2);
constexpr sim::ProcessId bob(3);
constexpr SessionId of_ann(10);
constexpr SessionId of_bob(20);

constexpr sim::SimTime at(std::int64_t s) {
    return sim::SimTime{s * 1'000'000'000};
}

/// Reports events to a Vacancy, each at a second of simulated time.
class Reports {
public:
    explicit Reports(bool after_healing = false) : vacancy_(1, after_healing) {}

    void asks(std::int64_t s, sim::ProcessId client, SessionId session) {
        event(s, client, events::AcquireCalled{job, session, RequestSeq(1), Duration::max()});
    }
    void gets(std::int64_t s, sim::ProcessId client, SessionId session) {
        token_ = FencingToken(s);
        event(s, client, events::GrantTold{job, session, RequestSeq(1), token_, LocalTime{}});
        event(
            s, client,
            events::AcquireReturned{job, session, RequestSeq(1), events::AcquireOutcome::Granted});
    }
    void releases(std::int64_t s, sim::ProcessId client, SessionId session) {
        event(s, client, events::ReleaseCalled{job, session, token_});
    }
    void event(std::int64_t s, sim::ProcessId process, const events::Event& event) {
        vacancy_.on_event({at(s), process}, event);
    }
    void world(std::int64_t s, sim::ProcessId process, const sim::WorldEvent& event) {
        vacancy_.on_world_event({at(s), process}, event);
    }
    Duration longest(std::int64_t end) const { return vacancy_.longest(at(end)); }

private:
    compare::Vacancy vacancy_;
    FencingToken token_;
};

}  // namespace

TEST_CASE("compare: a lock is vacant while somebody waits and nobody holds it") {
    Reports lock;
    lock.asks(1, ann, of_ann);
    lock.gets(3, ann, of_ann);
    CHECK(lock.longest(10) == seconds(2));
    lock.releases(10, ann, of_ann);  // nobody waits
    lock.asks(50, bob, of_bob);
    CHECK(lock.longest(51) == seconds(2));
    CHECK(lock.longest(55) == seconds(5));  // the run ends before anybody gets the lock
}

TEST_CASE("compare: a holder that crashed or whose deadline passed holds nothing") {
    Reports crashed;
    crashed.asks(1, ann, of_ann);
    crashed.gets(1, ann, of_ann);
    crashed.asks(2, bob, of_bob);
    crashed.world(10, ann, sim::ProcessStopped{sim::CrashKind::Kill});
    crashed.gets(17, bob, of_bob);
    CHECK(crashed.longest(60) == seconds(7));

    Reports late;
    late.asks(1, ann, of_ann);
    late.gets(1, ann, of_ann);
    late.asks(2, bob, of_bob);
    late.world(10, ann, sim::DeadlinePassed{of_ann.value});
    late.gets(13, bob, of_bob);
    CHECK(late.longest(60) == seconds(3));
}

TEST_CASE("compare: clients that no service could serve do not wait") {
    Reports cut;
    cut.asks(1, ann, of_ann);
    cut.world(1, ann, sim::LinkTroubled{server, true, true});
    cut.world(20, ann, sim::LinkTroubled{server, false, false});
    cut.gets(22, ann, of_ann);
    CHECK(cut.longest(60) == seconds(2));

    Reports paused;
    paused.asks(1, ann, of_ann);
    paused.world(1, ann, sim::Paused{sim::ClockMode::Runs, 0});
    paused.world(2, ann, sim::Paused{sim::ClockMode::Frozen, 0});
    paused.world(20, ann, sim::Resumed{0});
    paused.gets(23, ann, of_ann);
    CHECK(paused.longest(60) == seconds(3));
}

TEST_CASE("compare: under random faults, only the time after them counts") {
    Reports lock(true);
    lock.asks(1, ann, of_ann);
    CHECK(lock.longest(30) == Duration{});
    lock.world(40, {}, sim::Healed{});
    lock.gets(44, ann, of_ann);
    CHECK(lock.longest(60) == seconds(4));
}

}  // namespace lockstep::test
