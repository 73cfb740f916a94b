// Delays and decisions in stories, and the stories of the adversary.
#include "harness/catalogue.hpp"
#include "tests/cli/program.hpp"
#include "tests/repro/explain_logs.hpp"
#include "tests/support/catch.hpp"
#include "tools/repro/explain/failure_report.hpp"
#include "tools/repro/never_passes.hpp"

#include <string>

namespace lockstep::test::explain {
namespace {

constexpr const char* delay_blamed = "That delay can explain the failure.";

FailureLog with_timers() {
    FailureLog log;
    log.settings().election_min = seconds(1);
    log.settings().election_max = seconds(2);
    log.begin(n1);
    return log;
}

void send_until(FailureLog& log, std::int64_t ms, sim::ProcessId from, sim::ProcessId to,
                std::int64_t arrives_ms) {
    log.sent(ms, from, to, static_cast<std::uint64_t>(ms));
    std::get<harness::MessageLine>(log.outcome().log.back().what).arrives =
        sim::SimTime() + milliseconds(arrives_ms);
}

/// The audit objects to an answer of n1 at 60 s.
repro::Explanation why_objected(FailureLog& log, PropertyId id = PropertyId::Http1) {
    const std::string note = "breaks the promise serves: it answered 503";
    log.noted(60'000, n1, {world::NoteKind::Breach, note, {}, world::topic_of("serves")});
    return log.why(id, SIZE_MAX, "n1 " + note, "serves", {n1});
}

TEST_CASE("background: a hiccup explains a missed time limit only while it can have an effect") {
    const auto with_hiccup = [](std::int64_t ms, Duration lasts,
                                PropertyId id = PropertyId::Http1) {
        FailureLog log = with_timers();
        log.at(ms, n2, sim::LinkHiccup{n1, lasts});
        return why_objected(log, id);
    };
    const auto recent = with_hiccup(59'000, milliseconds(1'400));
    CHECK(shows_step(recent, "holds back its messages to n1 for 1.400 s, until 60.400"));
    CHECK(recent.cause.ends_with(delay_blamed));
    CHECK_FALSE(contains(recent.cause, "bug"));
    for (const auto& harmless :
         {with_hiccup(9'000, seconds(2)), with_hiccup(59'000, milliseconds(60))}) {
        CHECK_FALSE(shows_step(harmless, "DELAY"));
        CHECK(contains(harmless.cause, "a bug in the code that n1 runs"));
    }
    // No delay excuses a broken invariant.
    const auto invariant = with_hiccup(59'000, seconds(2), PropertyId::Audit1);
    CHECK(shows_step(invariant, "DELAY"));
    CHECK(contains(invariant.cause, "a bug in the code that n1 runs"));
}

TEST_CASE("background: the network is not blamed for a link that its sender has filled") {
    FailureLog log = with_timers();
    const bool is_datagram = GENERATE(false, true);
    log.at(59'000, n2, sim::LinkHiccup{n1, seconds(is_datagram ? 0 : 2), true});
    send_until(log, 59'000, n2, n1, 61'000);
    const auto why = why_objected(log);
    CHECK(shows_step(why, "its messages to n1 wait behind each other on a full link for 2.000 s"));
    CHECK_FALSE(shows_step(why, "hiccup"));
}

TEST_CASE("background: messages that outlast their fault are told") {
    const auto arriving_at = [](std::int64_t ms) {
        FailureLog log = with_timers();
        log.settings().plan.emplace_back().kind = sim::FaultKind::Delay;
        log.at(57'000, n1, sim::FaultStarted{0}).at(57'000, n2, sim::LinkTroubled{n1, true, false});
        send_until(log, 57'001, n2, n1, ms);
        log.at(58'000, n1, sim::FaultEnded{0});
        return why_objected(log);
    };
    const auto late = arriving_at(60'500);
    CHECK(shows_step(late, "its messages to n1 are held back beyond the fault's end"));
    CHECK(late.cause.ends_with(delay_blamed));
    CHECK_FALSE(shows_step(arriving_at(57'900), "DELAY"));
}

TEST_CASE("background: a late entry is a slow sync only if the disk can be so slow") {
    for (const bool is_slow : {true, false}) {
        FailureLog log = with_timers();
        log.settings().disk.sync_max = is_slow ? seconds(2) : milliseconds(2);
        log.at(58'000, n1, events::Appended{LogIndex(9), Term(1), 0});
        log.at(59'900, n1, events::LogDurable{LogIndex(9), Term(1)});
        CHECK(shows_step(why_objected(log), "slow sync of its disk for 1.900 s") == is_slow);
    }
}

TEST_CASE("background: a story tells what the servers decided, and why") {
    FailureLog log = with_timers();
    log.at(3'000, n2, events::TransferAborted{Term(1), n3});
    log.taken(55'000, n3, n2, 0).taken(57'000, n2, n3, 0);
    log.at(57'100, n2, sim::LinkWasReset{n3}).at(57'500, n3, sim::LinkWasReset{n2});
    log.at(58'000, n2, events::SteppedDown{Term(1), events::StepDownReason::DiskHangs});
    const auto why = why_objected(log);
    CHECK(shows_step(why, "gives up the transfer to n3"));
    CHECK(shows_step(why, "closes its connection with n2, which has been silent for 2.500 s"));
    CHECK_FALSE(shows_step(why, "closes its connection with n3"));
    CHECK(shows_step(why, "steps down as leader of term 1: its disk does not answer"));
}

TEST_CASE("background: the adversary notes the decisions of each layer") {
    const program::Folder folder;
    folder.write("s.toml", R"(service = "adversary"
service_settings.moves = "elect n1 all 0; pause n3 all 0; transfer n3 all 0; wait n1 all 0")");
    for (const std::string layer : {"raft", "server", "node"}) {
        const auto told =
            folder.lockstep_says("run s.toml -v --set service_settings.layer=" + layer);
        INFO(layer);
        CHECK(program::says(told, "gives up the transfer to n3"));
    }
}

TEST_CASE("background: an unfenced repro can pass after a fix if its run shows a bug") {
    Outcome outcome = held_outcome(1);
    violate(outcome, PropertyId::Fence2, {}, "lost");
    const auto why_not = [&](const char* scenario) {
        repro::Repro repro;
        repro.scenario = harness::load_scenario(scenario, {}).value();
        repro.fingerprint = {PropertyId::Fence2, "lost-update"};
        return repro::why_it_never_passes(repro, outcome);
    };
    CHECK(contains(why_not("lock-delay"), "resource.fencing"));
    for (const char* can_pass : {"calm", "row-without-fencing", "fencing-none"})
        CHECK(why_not(can_pass).empty());
    violate(outcome, PropertyId::Time2, {}, "the lock delay ended early");
    CHECK(why_not("lock-delay").empty());
}

}  // namespace
}  // namespace lockstep::test::explain
