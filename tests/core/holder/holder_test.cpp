// Rare answers, and the times that docs/server/service.md names. The scenario lockstepd-wrapper
// runs the holder against servers.
#include "core/holder/holder.hpp"

#include "tests/support/catch.hpp"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

namespace lockstep::test::lock_holder {
namespace {

using holder::Notice;
using holder::Setback;
using Kind = holder::Answer::Kind;
using Phase = holder::Holder::Phase;
using Verb = holder::Call::Verb;

struct Bench {
    explicit Bench(holder::Wish wish, holder::Terms terms = {})
        : holder(std::move(terms), std::move(wish), now) {
        holder.tick(now, effects);
    }

    const holder::Call& last() const { return effects.calls.back(); }
    bool noticed(Notice notice) const { return std::ranges::contains(effects.notices, notice); }
    void answer(Verb verb, Kind kind, FencingToken token = {}) {
        REQUIRE(last().verb == verb);
        holder::Answer given{kind, "7", token, holder.terms().lease};
        if (token) given.locks[""] = token;
        holder.on_answer(last().id, given, now, effects);
    }
    /// Goes to the holder's next step, and returns its time in milliseconds.
    std::int64_t wake() {
        now = std::max(now, holder.wake_at());
        holder.tick(now, effects);
        return now.ns / million;
    }
    void grant() {
        answer(Verb::OpenSession, Kind::Yes);
        answer(Verb::Acquire, Kind::Yes, FencingToken(9));
        REQUIRE(noticed(Notice::StartJob));
    }

    LocalTime now;
    holder::Effects effects;
    holder::Holder holder;
};

}  // namespace

TEST_CASE("holder: without renewals, the job is stopped at the documented times") {
    Bench bench({});
    bench.grant();
    bench.wake();
    CHECK(bench.last().verb == Verb::Renew);
    const auto wake_until = [&](const auto& done) {
        while (!done()) bench.wake();
        return bench.now.ns / million;
    };
    CHECK(wake_until([&] { return bench.holder.phase() != Phase::Holding; }) == 7'900);
    CHECK(bench.holder.setback() == Setback::RenewalTimedOut);
    CHECK(!bench.noticed(Notice::KillJob));
    CHECK(bench.wake() == 8'900);
    CHECK(bench.noticed(Notice::KillJob));
}

TEST_CASE("holder: a refusal because the session is over does not count as a held lock") {
    Bench bench({.wait = Duration()});
    bench.answer(Verb::OpenSession, Kind::Yes);
    const std::string first_key = bench.last().key;
    bench.answer(Verb::Acquire, Kind::No);
    bench.answer(Verb::RenewSession, Kind::No);
    bench.answer(Verb::CloseSession, Kind::No);
    bench.answer(Verb::OpenSession, Kind::Yes);
    CHECK(bench.holder.setback() == Setback::None);
    CHECK(bench.last().key != first_key);
    bench.answer(Verb::Acquire, Kind::No);
    bench.answer(Verb::RenewSession, Kind::Yes);
    CHECK(bench.holder.setback() == Setback::Busy);
    CHECK(bench.last().verb == Verb::CloseSession);
}

TEST_CASE("holder: a job runs under the grant that a copy of its refused acquire has got") {
    Bench bench({.wait = Duration(), .at_least = seconds(60)});
    bench.answer(Verb::OpenSession, Kind::Yes);
    const std::string key = bench.last().key;
    bench.answer(Verb::Acquire, Kind::No);
    bench.now = bench.now + seconds(3);
    bench.answer(Verb::RenewSession, Kind::Yes, FencingToken(9));
    const holder::Call repeat =
        *std::ranges::find(bench.effects.calls.rbegin(), bench.effects.calls.rend(), Verb::Acquire,
                           &holder::Call::verb);
    CHECK(repeat.key == key);
    bench.holder.on_answer(repeat.id, {Kind::Yes, "", FencingToken(9), seconds(10)}, bench.now,
                           bench.effects);
    CHECK(bench.noticed(Notice::StartJob));
    CHECK(!std::ranges::contains(bench.effects.calls, Verb::Release, &holder::Call::verb));
}

TEST_CASE("holder: a waiter whose answer is lost learns of its grant from its renewals") {
    Bench bench({});
    bench.answer(Verb::OpenSession, Kind::Yes);
    const holder::Call first = std::exchange(bench.effects.calls, {}).back();
    bench.wake();
    bench.answer(Verb::RenewSession, Kind::Yes, FencingToken(9));
    CHECK(std::ranges::count(bench.effects.hang_ups, first.id) == 1);
    CHECK(bench.last().key == first.key);
    bench.answer(Verb::Acquire, Kind::Yes, FencingToken(9));
    CHECK(bench.noticed(Notice::StartJob));
}

TEST_CASE("holder: grants that come too late start no job, and are given back") {
    Bench bench({});
    bench.answer(Verb::OpenSession, Kind::Yes);
    for (int round = 0; round < 100 && bench.holder.phase() == Phase::Asking; ++round) {
        const auto acquire =
            std::ranges::find(bench.effects.calls.rbegin(), bench.effects.calls.rend(),
                              Verb::Acquire, &holder::Call::verb);
        bench.now = bench.now + seconds(9);
        bench.holder.on_answer(acquire->id, {Kind::Yes, "", FencingToken(9), seconds(10)},
                               bench.now, bench.effects);
    }
    CHECK(!bench.noticed(Notice::StartJob));
    CHECK(bench.holder.setback() == Setback::TooSlow);
    CHECK(bench.last().verb == Verb::CloseSession);
}

TEST_CASE("holder: a wait above the server's limit is cut into shorter ones") {
    Bench bench({});
    bench.answer(Verb::OpenSession, Kind::Yes);
    const Duration first = bench.last().wait;
    bench.answer(Verb::Acquire, Kind::WaitTooLong);
    CHECK(bench.last().verb == Verb::Acquire);
    CHECK(bench.last().wait < first);
    CHECK(bench.last().wait > Duration());
}

TEST_CASE("holder: the servers keep at_least beside a short lease, but only after a job") {
    Bench bench({.at_least = seconds(300)});
    CHECK(bench.last().lease == seconds(10));
    bench.grant();
    CHECK(bench.last().at_least == seconds(300));
    CHECK(!bench.last().keeps_place);  // or a killed waiter could take the lock for that time
    const bool job_ran = GENERATE(true, false);
    job_ran ? bench.holder.on_job_end(bench.now, bench.effects)
            : bench.holder.on_interrupt(bench.now, bench.effects);
    CHECK(bench.last().after_at_least == job_ran);
    bench.answer(Verb::CloseSession, Kind::Yes);
    CHECK(bench.holder.phase() == Phase::Done);
}

TEST_CASE("holder: at etcd, a later release stands in for at_least") {
    Bench bench({.at_least = seconds(300)}, {.servers_keep_time = false});
    bench.grant();
    CHECK(bench.wake() < 4'000);
    bench.answer(Verb::Renew, Kind::Yes);
    bench.holder.on_job_end(bench.now, bench.effects);
    CHECK(bench.last().after_at_least);
    bench.answer(Verb::CloseSession, Kind::Yes);
    CHECK(bench.holder.phase() == Phase::Keeping);
    CHECK(bench.wake() == 300'000);
    CHECK(!bench.last().after_at_least);
    bench.answer(Verb::CloseSession, Kind::Yes);
    CHECK(bench.holder.phase() == Phase::Done);
}

}  // namespace lockstep::test::lock_holder
