// An explanation shows what the property relied on, and names no cause that the events do not show.
#include "scenarios/world/made_records.hpp"
#include "tests/repro/explain_logs.hpp"
#include "tests/support/catch.hpp"

namespace lockstep::test::explain {
namespace {

TEST_CASE("explain: an unknown kind gets its evidence and no cause") {
    FailureLog log;
    log.begin(n1).at(900, n2, events::LogDurable{LogIndex(17), Term(1)});
    log.renewal(1'000, n1, 1, 1).renewal(2'000, n1, 2, 1).renewal(3'000, n1, 3, 1);
    log.expiry(4'000, n1, 20, 1, 1);
    const std::string evidence = "session 2 was renewed at 1.000000 s, and n2 had index 17";
    for (const PropertyId id : properties::all_properties()) {
        if (id == PropertyId::Lin1) continue;
        INFO(properties::code_of(id));
        const auto why = log.why(id, 0, evidence, "a-new-kind",
                                 {n2, of_a, LogIndex(17), sim::SimTime{} + seconds(1)});
        CHECK(why.harm == evidence);
        CHECK(admits_ignorance(why));
        CHECK(why.story.at(0).text == "has its log on disk up to index 17");
        CHECK(why.story.at(1).at == sim::SimTime{} + seconds(1));
    }
}

TEST_CASE("explain: a lock delay that never began is not one that ends late") {
    for (const bool began : {false, true}) {
        FailureLog log;
        log.begin(n1).expiry(11'000, n1, 20, 1, 1);
        if (began)
            log.at(11'003, n1, events::DelayStarted{job, of_a, FencingToken(4), LogIndex(20)});
        log.at(15'000, n1, events::CommitAdvanced{});
        const auto why =
            log.why(PropertyId::Time2, 0, "the delay of lock job", "ended-late", {job});
        CHECK(contains(why.looks_like, began ? "does not end in time" : "never began"));
        CHECK(shows_step(why, "starts the lock delay") == began);
    }
}

TEST_CASE("explain: a refused log file has the reason of recovery, and no culprit") {
    FailureLog log;
    log.at(100, n2, events::Truncated{LogIndex(7)});
    log.noted(1'000, n2, {world::NoteKind::Refusal, "finds a gap"});
    const auto why = log.at(1'000, n2, events::StorageRefused{64}).why(PropertyId::Raft7);
    CHECK(contains(why.cause, "n2 finds a gap."));
    CHECK(shows_step(why, "from index 7 on"));
    CHECK(admits_ignorance(why));
}

TEST_CASE("explain: the step that made a refused record is decisive") {
    raft::Persist rewrite;
    rewrite.rewrite = true;
    rewrite.hard.term = Term(1);
    rewrite.snapshot.index = LogIndex(7);
    rewrite.snapshot.term = Term(1);
    world::MadeRecords made;
    made.begin({});
    CHECK(made.add(rewrite).empty());
    rewrite.snapshot.term = Term(2);
    const std::string step = made.add(rewrite);
    CHECK(made.reason() == "snapshot has a later term than the replica");

    FailureLog log;
    const std::uint64_t reason = world::topic_of(made.reason());
    log.noted(1'000, n2, {world::NoteKind::BadRecord, step, {}, reason});
    log.noted(2'000, n2,
              {world::NoteKind::Refusal,
               "cannot read its log file: " + std::string(made.reason()),
               {},
               reason});
    const auto why =
        log.at(2'000, n2, events::StorageRefused{64}).why(PropertyId::Raft7, 0, "it is damaged");
    CHECK(contains(decisive_step(why), "a snapshot up to entry 7"));
    CHECK(contains(why.cause, "a later term than the replica. The file is intact"));
    CHECK_FALSE(contains(why.cause, "damaged"));
}

TEST_CASE("explain: different states show the snapshot, and do not blame an unrelated power loss") {
    FailureLog log;
    log.at(100, n1, sim::ProcessStopped{sim::CrashKind::Power});
    log.at(200, n2, events::SnapshotInstalled{LogIndex(8), Term(1), 0, 0});
    log.begin(n1).at(800, n2, events::Applied{LogIndex(9), Term(1), 1});
    const properties::Witness first = log.witness();
    const auto why = log.at(900, n1, events::Applied{LogIndex(9), Term(1), 2})
                         .why(PropertyId::Raft5, 0, "it was not so", "", {first});
    CHECK(shows_step(why, "installs a snapshot"));
    CHECK(admits_ignorance(why));
}

TEST_CASE("explain: a restart is blamed if it lost a durable entry") {
    FailureLog log;
    log.at(100, n2, events::LogDurable{LogIndex(2), Term(1)});
    log.at(200, n2, events::Recovered{Term(1), {}, LogIndex(1), Term(1), 0, {}});
    CHECK(
        contains(log.election(300, n2, 2).why(PropertyId::Raft4).looks_like, "lost in a restart"));
}

TEST_CASE("explain: an early expiry shows the checkpoint that the leader used") {
    FailureLog log;
    log.begin(n1).at(5'000, n1, events::LeasesCheckpointed{LogIndex(9), Term(1), 2});
    log.renewal(6'000, n1, 1, 1).election(7'000, n2, 2);
    log.at(7'001, n2, events::LeaseInherited{of_a, seconds(5), Term(2)});
    CHECK(shows_step(log.expiry(12'001, n2, 20, 2, 2).why(PropertyId::Lock3),
                     "applies a checkpoint"));
}

TEST_CASE("explain: a client is not blamed for a hold that the service ended early") {
    FailureLog log;
    log.settings().hold_max = seconds(5);
    log.begin(n1).at(800, n1, events::Appended{LogIndex(5), Term(1), 0});
    log.at(900, n1, events::HoldEnded{job, of_a, {}, FencingToken(4), LogIndex(5), Term(1)});
    CHECK(shows_step(log.why(PropertyId::Time3), "proposes entry 5"));
    CHECK(log.grant(900, n1, worker_b, 5).why(PropertyId::Belief1).looks_like ==
          "a hold that the service ends too early");
}

TEST_CASE("explain: a lease that was renewed after its proposed end did not expire as it should") {
    FailureLog log;
    log.begin(n1).at(11'000, n1, events::ExpiryProposed{of_a, Term(1), LogIndex(9)});
    log.renewal(11'001, n1, 1, 1);
    log.at(11'100, n1, events::SessionEnded{of_a, LogIndex(9), Term(1), {}});
    CHECK(contains(log.why(PropertyId::Lock3).looks_like, "after the expiry had been proposed"));
}

TEST_CASE("explain: an end of an earlier hold is blamed for the grant that it ended") {
    FailureLog log;
    log.begin(n1).at(800, n1, events::HoldEnded{job, of_a, {}, FencingToken(3), LogIndex(5), {}});
    const auto why = log.grant(900, n1, worker_b, 6).why(PropertyId::Lock1, 1);
    CHECK(why.looks_like == "an end of a hold that hit another grant");
}

TEST_CASE("explain: a low token after a release is not a lock that was granted twice") {
    FailureLog log;
    log.begin(n1).at(800, n1, events::Released{job, of_a, {}, FencingToken(4), LogIndex(6)});
    CHECK(admits_ignorance(log.grant(900, n1, worker_b, 3).why(PropertyId::Lock2, 1)));
}

TEST_CASE("explain: a holder without a deadline is not blamed for an early expiry") {
    const auto told = [](SessionId session) {
        return events::GrantTold{job, session, RequestSeq(1), FencingToken(session.value),
                                 LocalTime::never()};
    };
    for (const bool renews : {false, true}) {
        for (const bool early : {false, true}) {
            FailureLog log;
            log.at(100, worker_a, events::SessionTold{of_a, Nonce(8), LocalTime::never()});
            log.at(101, n1, events::Granted{job, of_a, RequestSeq(1), FencingToken(of_a.value)});
            log.at(102, worker_a, told(of_a));
            if (renews) {
                log.at(3'100, worker_a, events::RenewalSent{of_a, SendingNo(1)});
                log.at(3'102, worker_a, events::DeadlineMoved{of_a, LocalTime::never()});
            }
            const std::int64_t end = (renews ? 13'100 : 10'100) - (early ? 1'000 : 0);
            log.at(end, n1,
                   events::SessionEnded{of_a, LogIndex(2), {}, events::EndReason::Expired});
            log.at(end, n1, events::Granted{job, of_b, RequestSeq(1), FencingToken(of_b.value)});
            const auto why = log.at(end + 1, worker_b, told(of_b)).why(PropertyId::Belief1);
            CHECK(contains(why.looks_like, early ? "ended too early" : "does not learn in time"));
        }
    }
}

TEST_CASE("explain: a request that took effect twice shows both effects") {
    FailureLog log;
    log.begin(n1).at(800, n1, events::Queued{job, of_b, RequestSeq(7), LogIndex(5), 0});
    log.at(900, n1, events::Queued{job, of_b, RequestSeq(7), LogIndex(6), 1});
    const char* const kind = GENERATE("request-applied-twice", "answers-disagree");
    const auto why = log.why(PropertyId::Lock6, 0, "it was not so", kind);
    CHECK(contains(why.looks_like, "a repeated request"));
    for (const std::int64_t ms : {800, 900})
        CHECK(std::ranges::any_of(why.story, [&](const auto& step) {
            return step.at == sim::SimTime{} + milliseconds(ms);
        }));
}

TEST_CASE("explain: a copy of an accepted write is not a slow write") {
    FailureLog log;
    log.settings().fencing = scenario::Fencing::None;
    log.begin(n1).at(800, worker_a, events::WriteSent{store, FencingToken(4), 1, 7, 0});
    log.at(803, store, events::WriteAccepted{FencingToken(4), 1, 7, 0, 0, 1});
    log.at(810, worker_a, events::ReleaseCalled{job, of_a, FencingToken(4)});
    log.at(811, n1, events::Released{job, of_a, {}, FencingToken(4), LogIndex(6)});
    log.grant(900, n1, worker_b, 5);
    log.at(950, store, events::WriteAccepted{FencingToken(5), 1, 8, 1, 1, 2});
    log.at(3'000, store, events::WriteAccepted{FencingToken(4), 1, 7, 0, 2, 3});
    const auto why = log.why(PropertyId::Fence2);
    CHECK(contains(why.cause, "write at 0.803, and applied a copy of it again at 3.000"));
    CHECK(shows_step(why, "ACCEPTS worker-a's write, token 4: version 1"));
    CHECK(contains(decisive_step(why), "ACCEPTS a copy of worker-a's write"));
}

TEST_CASE("explain: a write that began in time and was repeated is not one past the deadline") {
    for (const bool in_time : {false, true}) {
        FailureLog log;
        log.settings().fencing = scenario::Fencing::None;
        const events::WriteSent write{store, FencingToken(4), 1, 7, 0};
        log.begin(n1);
        if (in_time) log.at(10'000, worker_a, write);
        log.deadline(10'400).at(10'500, worker_a, write);
        log.expiry(11'000, n1, 20, 1, 1).grant(11'003, n1, worker_b, 5);
        log.at(11'100, store, events::WriteAccepted{FencingToken(5), 1, 8, 0, 0, 1});
        log.at(11'500, worker_a, write);
        log.at(11'502, store, events::WriteAccepted{FencingToken(4), 1, 7, 0, 1, 2});
        const auto why = log.why(PropertyId::Fence2);
        CHECK(contains(why.cause, in_time ? "at 10.000, in time. It got no answer, and repeated"
                                          : "still sent its write at 10.500"));
        CHECK(contains(why.looks_like, in_time ? "does not check tokens" : "past its deadline"));
        CHECK(shows_step(why, "sends a write"));
        CHECK(shows_step(why, "repeats the write"));
    }
}

}  // namespace
}  // namespace lockstep::test::explain
