// A fault can excuse what would otherwise be a failure. These tests check, on made-up traces, that
// each excuse holds near its fault and ends soon after it. No process runs here.
#include "extras/real/live/adapter/history_file.hpp"
#include "extras/real/live/explore/disturbances.hpp"
#include "extras/real/live/situations/hand_overs.hpp"
#include "extras/real/live/situations/judge.hpp"
#include "tests/cli/program.hpp"
#include "tests/support/catch.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

namespace lockstep::real::live {
namespace {

using Kind = sim::FaultKind;
constexpr Party party_a{false, 0};
constexpr Party party_b{false, 1};
constexpr Party party_c{false, 2};
constexpr Party party_n1{true, 0};
constexpr Party party_n2{true, 1};
constexpr Party party_n3{true, 2};

Time ms(std::int64_t count) {
    return milliseconds(count).ns;
}

/// A run with a lease of 2 s. Times are in ms.
struct Sketch {
    explicit Sketch(const char* server = "redis") {
        setup.server = server_kind(server);
        setup.expiry = setup.server->expiry;
        setup.ttl = setup.lease = seconds(2);
        setup.patience = seconds(15);
        trace.end = ms(100'000);
    }

    PlayedFault& fault(Kind kind, Party target, std::int64_t from, std::int64_t to,
                       std::vector<Party> peers = {}) {
        sim::Fault what;
        what.kind = kind;
        return played.emplace_back(
            PlayedFault{what, target, std::move(peers), ms(from), ms(to), ms(to)});
    }
    /// Grants must come in their order. The holder confirms the lock once, if at all.
    Hold& hold(Party client, std::int64_t asked, std::int64_t granted,
               std::optional<std::int64_t> confirmed, std::int64_t told) {
        Hold& one = trace.holds.emplace_back(Hold{client.number, ms(asked), ms(granted)});
        if (confirmed)
            one.confirmations.push_back({client.number, real::Verb::Check, ms(*confirmed),
                                         ms(*confirmed) + 1, real::Answer::Ok});
        one.ended = ms(told);
        one.ending = Hold::Ending::Told;
        return one;
    }

    Outcome outcome() {
        trace.faults = disturbances(played, setup, has_old_leader_limit);
        const test::program::Folder folder;
        return with_history(judge_holds(trace, setup),
                            check_history(trace, setup, folder.path() + "/run"))
            .outcome;
    }
    bool objects() { return is_failure(outcome()); }
    bool loses_without_need() {
        trace.faults = disturbances(played, setup, has_old_leader_limit);
        return judge_losses(trace, setup).outcome == Outcome::LostWithoutNeed;
    }
    /// Client a holds from 9 s on, b from 10.5 s on, and a still confirms the lock at this time.
    bool objects_to_check_at(std::int64_t time) {
        trace.holds.clear();
        hold(party_a, 8'990, 9'000, time, time + 50);
        hold(party_b, 9'100, 10'500, 10'501, 10'600);
        return objects();
    }

    Setup setup;
    std::vector<PlayedFault> played;
    bool has_old_leader_limit = false;
    Trace trace;
};

}  // namespace

TEST_CASE("explore-rules: a short pause excuses only as much as it takes") {
    Sketch run;
    run.fault(Kind::Cut, party_a, 9'100, 20'000, {party_n1});
    run.fault(Kind::Pause, party_a, 10'450, 10'550);
    CHECK_FALSE(run.objects_to_check_at(10'600));
    CHECK(run.objects_to_check_at(10'700));
}

TEST_CASE("explore-rules: overlapping pauses are one, and another's pause excuses nothing") {
    Sketch run;
    run.fault(Kind::Pause, party_a, 9'100, 11'000);
    run.fault(Kind::Pause, party_a, 10'950, 11'050);
    run.fault(Kind::Pause, party_c, 9'100, 20'000);
    CHECK_FALSE(run.objects_to_check_at(12'020));
    CHECK(run.objects_to_check_at(12'100));
}

TEST_CASE("explore-rules: a pause excuses a slow hand-over, unless it hits the holder") {
    const auto hand_over = [](Party paused, std::int64_t granted) {
        Sketch run;
        run.setup.hand_over = milliseconds(2);
        run.hold(party_a, 0, 1, 2, 1'000);
        run.hold(party_b, 200, granted, granted + 1, granted + 10).wanted = ms(200);
        if (paused.number != party_a.number) {
            run.trace.holds.front().ending = Hold::Ending::Released;
            run.trace.calls.push_back(
                {0, real::Verb::Release, ms(1'000), ms(1'001), real::Answer::Ok});
        }
        run.trace.faults.push_back({Fault::Kind::Pause, paused.number, ms(500), ms(90'000)});
        return judge_hand_overs(run.trace, run.setup).outcome;
    };
    CHECK(hand_over(party_a, 2'600) == Outcome::Passed);
    CHECK(hand_over(party_a, 30'000) == Outcome::LeftUnused);
    // A fair queue may keep the place of a paused waiter for longer than any lease.
    CHECK(hand_over(party_c, 30'000) == Outcome::Passed);
}

TEST_CASE("explore-rules: only a server that forgets excuses a holder") {
    for (const auto& [server, objects] :
         {std::pair("redis", false), std::pair("redlock", false), std::pair("etcd", true),
          std::pair("zookeeper", true), std::pair("lockstepd", true)}) {
        INFO(server);
        Sketch run(server);
        run.fault(Kind::CrashKill, party_n1, 10'000, 10'200);
        CHECK(run.objects_to_check_at(11'000) == objects);
        CHECK(run.objects_to_check_at(13'100));
    }
    Sketch earlier;
    earlier.fault(Kind::CrashKill, party_n1, 8'000, 8'900);
    CHECK(earlier.objects_to_check_at(10'600));
}

TEST_CASE("explore-rules: a server that is down excuses no grant, and prolongs no lease") {
    Sketch down;
    down.fault(Kind::CrashKill, party_n1, 10'000, 20'000);
    CHECK(down.objects_to_check_at(10'600));
    Sketch back;
    back.fault(Kind::CrashKill, party_n1, 9'100, 10'400);
    CHECK_FALSE(back.objects_to_check_at(12'000));
    CHECK(back.objects_to_check_at(12'200));
}

TEST_CASE("explore-rules: a replica that never looks ready does not stay an excuse") {
    Sketch run("redis-failover");
    run.fault(Kind::CrashKill, party_n2, 1'000, 2'000).ready = never;
    CHECK(able_since(run.played, run.setup, 0, ms(3'000)) == never);
    CHECK(able_since(run.played, run.setup, 0, ms(60'000)) < ms(60'000));
}

TEST_CASE("explore-rules: two holders do not hide a token that falls") {
    Sketch run;
    run.hold(party_a, 100, 101, 600, 700).token = 7;
    run.hold(party_b, 500, 501, 600, 700).token = 8;
    run.hold(party_c, 900, 901, 902, 990).token = 3;
    const test::program::Folder folder;
    CHECK(run.outcome() == Outcome::TwoHolders);
    CHECK(check_tokens(run.trace, run.setup, folder.path() + "/run").outcome == Outcome::BadToken);
}

TEST_CASE("explore-rules: a jump of the wall clock excuses only at a server that expires by it") {
    const auto objects = [](const char* server, Party target, std::int64_t step) {
        Sketch run(server);
        run.fault(Kind::ClockStep, target, 10'000, 30'000).fault.amount = seconds(step);
        return run.objects_to_check_at(11'000);
    };
    CHECK_FALSE(objects("redis", party_n1, 3));
    CHECK(objects("redis", party_n1, -3));
    CHECK(objects("etcd", party_n1, 3));
    CHECK(objects("postgres", party_n1, 3));
    CHECK(objects("redis-failover", party_n3, 3));
    CHECK(objects("redis", party_a, -3));
    CHECK(objects("redis", party_b, 3));
    Sketch back;
    back.fault(Kind::ClockStep, party_n1, 5'000, 10'000).fault.amount = seconds(-3);
    CHECK_FALSE(back.objects_to_check_at(11'000));
}

TEST_CASE("explore-rules: no library is stuck because etcd 3.4 ends a lease late") {
    Sketch run("etcd");
    run.fault(Kind::ClockStep, party_a, 1'000, 2'000).fault.amount = seconds(500);
    run.fault(Kind::ClockStep, party_n1, 1'000, 2'000).fault.amount = seconds(80);
    CHECK(patience_after(run.played, run.setup, "etcd 3.4.23") == seconds(95));
    CHECK(patience_after(run.played, run.setup, "etcd 3.5.16") == seconds(15));
}

TEST_CASE("explore-rules: a waiter's token must exceed that of a client that has overtaken it") {
    Sketch run;
    run.hold(party_a, 2'000, 2'010, 2'100, 3'000).token = 8;
    Hold& waiter = run.hold(party_b, 1'000, 5'000, 5'100, 9'500);
    waiter.token = 9;
    CHECK_FALSE(run.objects());
    waiter.token = 7;
    CHECK(run.outcome() == Outcome::BadToken);
    // Now the waiter's grant may be the older one.
    run.fault(Kind::Pause, party_b, 1'001, 4'990);
    CHECK_FALSE(run.objects());
    Sketch one_lease = run;
    one_lease.setup.renews = false;
    CHECK_FALSE(one_lease.objects());
    one_lease.trace.holds.back().confirmations.push_back(
        {1, real::Verb::Check, ms(6'100), ms(6'101), real::Answer::Ok});
    CHECK(one_lease.outcome() == Outcome::BadToken);
    waiter.confirmations.push_back({1, real::Verb::Check, ms(9'000), ms(9'001), real::Answer::Ok});
    CHECK(run.outcome() == Outcome::BadToken);
}

TEST_CASE("explore-rules: a late ok counts, unless a reply or the client may have been held back") {
    Sketch run;
    Call& check = run.hold(party_a, 8'990, 9'000, 10'000, 13'000).confirmations.back();
    check.answered = ms(12'000);
    run.hold(party_b, 9'100, 11'000, 11'001, 11'100);
    PlayedFault& cut = run.fault(Kind::Cut, party_a, 9'500, 20'000, {party_n1});
    CHECK(run.outcome() == Outcome::ToldLate);
    SECTION("the answer may have been decided before the next grant") {
        check.answered = ms(11'050);
    }
    SECTION("the machine stalled") {
        run.trace.stall = milliseconds(600);
    }
    SECTION("checks are slow without a fault, too") {
        run.trace.holds.back().confirmations.back().answered = ms(12'000);
    }
    SECTION("one of several servers was silent, but may have answered in the end") {
        run.setup = Sketch("redlock").setup;
        CHECK(run.objects());
        cut.fault.kind = Kind::Pause;
        cut.target = party_n1;
        CHECK(run.objects());
        cut.to = ms(11'999);
    }
    SECTION("the client was paused") {
        run.fault(Kind::Pause, party_a, 10'900, 11'100);
    }
    SECTION("a delayed reply may have come during the cut") {
        cut.from = ms(10'500);
        CHECK(run.objects());
        run.fault(Kind::Delay, party_a, 9'500, 11'000, {party_n1});
    }
    SECTION("the request got through before a cut that is over") {
        cut.to = ms(11'999);
        CHECK(run.objects());
        cut.from = ms(10'001);
    }
    SECTION("a cut that is over has stopped only replies") {
        cut.to = ms(11'999);
        cut.fault.direction = sim::Direction::Out;
        CHECK(run.objects());
        std::swap(cut.target, cut.peers.front());
    }
    CHECK_FALSE(run.objects());
}

TEST_CASE("explore-rules: drift excuses only beyond the bound") {
    Sketch run;
    run.fault(Kind::ClockDrift, party_a, 0, 30'000).fault.ppm = -5'000;
    run.fault(Kind::ClockDrift, party_n1, 0, 30'000).fault.ppm = 5'000;
    CHECK(run.objects_to_check_at(11'000));
    run.played.back().fault.ppm = 500'000;
    CHECK_FALSE(run.objects_to_check_at(11'000));
}

TEST_CASE("explore-rules: without a lease, a holder can learn of a loss only after its cut") {
    Sketch run("postgres");
    run.fault(Kind::Cut, party_a, 9'500, 20'000, {party_n1});
    CHECK(run.objects_to_check_at(15'000));
    run.fault(Kind::CrashKill, party_n1, 10'000, 10'200);
    // TCP may send the news again only after as long a time as the cut has lasted.
    CHECK_FALSE(run.objects_to_check_at(32'400));
    CHECK(run.objects_to_check_at(32'600));
    run.setup = Sketch("redis").setup;
    CHECK(run.objects_to_check_at(15'000));
}

TEST_CASE("explore-rules: a pause may catch a grant, unless the lock was still taken") {
    for (const auto& [released, objects] : {std::pair(990, false), std::pair(1'500, true)}) {
        Sketch run;
        run.hold(party_c, 10, 20, 30, released);
        run.fault(Kind::Pause, party_a, 1'000, 6'000);
        run.hold(party_b, 500, 4'000, 6'002, 7'000);
        run.hold(party_a, 100, 6'001, std::nullopt, 6'003);
        CHECK(run.objects() == objects);
    }
}

TEST_CASE("explore-rules: a grant that was held back counts only when it is confirmed") {
    const auto objects = [](Sketch& run, std::optional<std::int64_t> confirmed = std::nullopt) {
        run.trace.holds.clear();
        run.hold(party_b, 500, 10'000, 20'002, 21'000);
        run.hold(party_a, 100, 20'001, confirmed, 20'010);
        return run.objects();
    };
    Sketch slow;
    slow.fault(Kind::Delay, party_a, 50, 30'000, {party_n1}).fault.amount = seconds(3);
    CHECK_FALSE(objects(slow));
    CHECK(objects(slow, 20'002));

    Sketch cut;
    cut.fault(Kind::Cut, party_n1, 10'500, 12'000, {party_a});
    CHECK(objects(cut));
    cut.fault(Kind::Pause, party_a, 11'000, 20'000);
    CHECK_FALSE(objects(cut));

    // A third client may have stopped with the file locked.
    Sketch file("file");
    CHECK(objects(file));
    file.fault(Kind::Pause, Party{false, 2}, 15'000, 20'000);
    CHECK_FALSE(objects(file));
    CHECK(objects(file, 20'002));

    Sketch votes("redlock");
    votes.fault(Kind::Cut, party_a, 50, 30'000, {party_n3});
    CHECK_FALSE(objects(votes));
    votes.played.back().peers = {party_n1, party_n2, party_n3};
    CHECK(objects(votes));
}

TEST_CASE("explore-rules: a fault long ago does not hide a stolen lock or a needless loss") {
    Sketch run;
    run.fault(Kind::Reset, party_a, 1'000, 1'000, {party_n1});
    run.hold(party_a, 2'000, 2'001, 4'500, 4'600).ending = Hold::Ending::Released;
    run.trace.calls.push_back({0, real::Verb::Release, ms(4'600), ms(4'601), real::Answer::Ok});
    run.hold(party_a, 9'000, 9'001, 9'002, 9'200);
    run.hold(party_b, 9'000, 9'100, 9'101, 9'500).ending = Hold::Ending::None;
    CHECK(run.outcome() == Outcome::TwoHolders);
    CHECK(run.loses_without_need());
    run.fault(Kind::ClockStep, party_a, 9'050, 20'000);
    CHECK(run.outcome() == Outcome::TwoHolders);
    CHECK_FALSE(run.loses_without_need());
    run.fault(Kind::Reset, party_a, 9'050, 9'050, {party_n1});
    CHECK_FALSE(run.objects());
}

TEST_CASE("explore-rules: a holder is blamed only after a fault that can have cost it the lock") {
    for (const auto& [over, outcome] :
         {std::pair(1'500, Outcome::TwoHolders), std::pair(3'500, Outcome::NeverTold)}) {
        Sketch run;
        run.fault(Kind::Cut, party_a, 1'000, over, {party_n1});
        run.hold(party_a, 100, 101, 12'000, 12'050).ending = Hold::Ending::Released;
        run.hold(party_b, 200, 4'000, 12'000, 12'050);
        CHECK(run.outcome() == outcome);
    }
}

TEST_CASE("explore-rules: tokens may fall only across the loss of a server's memory") {
    const auto outcome = [](const char* server, std::uint64_t second, std::uint64_t third) {
        Sketch run(server);
        run.hold(party_a, 100, 101, 102, 500).token = 7;
        run.fault(Kind::CrashKill, party_n1, 1'000, 1'500);
        run.hold(party_b, 5'000, 5'001, 5'002, 5'500).token = second;
        run.hold(party_c, 6'000, 6'001, 6'002, 6'500).token = third;
        return run.outcome();
    };
    CHECK(outcome("redis", 1, 2) == Outcome::Passed);
    CHECK(outcome("redis", 2, 1) == Outcome::BadToken);
    CHECK(outcome("etcd", 8, 9) == Outcome::Passed);
    CHECK(outcome("etcd", 1, 2) == Outcome::BadToken);
}

TEST_CASE("explore-rules: a new leader may have lower tokens only after a failover of Redis") {
    const auto outcome = [](const char* server, Time old_leader_back) {
        Sketch run(server);
        run.has_old_leader_limit = old_leader_back == never;
        run.trace.old_leader_back = old_leader_back;
        run.hold(party_a, 100, 101, 102, 500).token = 7;
        run.fault(Kind::Pause, party_n1, 1'000, 5'000).may_have_led = true;
        run.hold(party_b, 60'000, 60'001, 60'002, 60'500).token = 1;
        return run.outcome();
    };
    for (const Time back : {never, ms(70'000)}) {
        CHECK(outcome("etcd-cluster", back) == Outcome::BadToken);
        CHECK(outcome("redis-failover", back) == Outcome::ServerLimit);
    }
}

TEST_CASE("explore-rules: an old leader explains two holders only around its own pause") {
    const auto outcome = [](std::int64_t from, std::int64_t to, bool has_led, std::int64_t told) {
        Sketch run("etcd-cluster");
        run.has_old_leader_limit = true;
        run.fault(Kind::Pause, party_n1, from, to).may_have_led = has_led;
        run.hold(party_a, 100, 101, told - 10, told);
        run.hold(party_b, 200, 30'000, 50'000, 50'010);
        return run.outcome();
    };
    CHECK(outcome(25'000, 29'900, true, 31'000) == Outcome::ServerLimit);
    CHECK(is_failure(outcome(25'000, 29'900, true, 40'000)));
    CHECK(is_failure(outcome(25'000, 29'900, false, 31'000)));
    CHECK(is_failure(outcome(5'000, 9'900, true, 31'000)));
    CHECK(is_failure(outcome(30'500, 35'000, true, 31'000)));
}

TEST_CASE("explore-rules: a client is expected to work only if it can") {
    const auto since = [](const Sketch& run) {
        return able_since(run.played, run.setup, 0, ms(10'000));
    };
    Sketch run("redlock");
    run.fault(Kind::Pause, party_a, 1'000, 2'000);
    CHECK(since(run) == ms(2'000));
    run.fault(Kind::CrashKill, party_n3, 3'000, 50'000);
    run.fault(Kind::Pause, party_b, 4'000, 50'000);
    CHECK(since(run) == ms(4'000));
    SECTION("no majority") {
        run.fault(Kind::Cut, party_a, 5'000, 50'000, {party_n3});
        CHECK(since(run) == ms(5'000));
        run.played.back().peers = {party_n2};
        CHECK(since(run) == never);
    }
    SECTION("another client may hold the lock without knowing it") {
        run.fault(Kind::Cut, party_c, 5'000, 50'000, {party_n1});
        CHECK(since(run) == never);
    }
    SECTION("packets are still under way") {
        run.fault(Kind::Delay, party_a, 5'000, 9'000, {party_n1}).fault.amount = seconds(2);
        CHECK(since(run) == never);
    }
    SECTION("without a lease, a paused client blocks all") {
        run.setup.expiry = Expiry::Connection;
        CHECK(since(run) == never);
    }
}

}  // namespace lockstep::real::live
