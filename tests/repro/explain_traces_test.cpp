// Explanations that follow one entry, request or message through a run.
#include "scenarios/world/long_names.hpp"
#include "tests/repro/explain_logs.hpp"
#include "tests/support/catch.hpp"
#include "tools/repro/explain/failure_report.hpp"
#include "tools/repro/narrator.hpp"

namespace lockstep::test::explain::traces {

constexpr LogIndex seventh(7);

events::Appended entry_of(std::uint64_t term) {
    return {seventh, Term(term), term};
}

void says(const repro::Explanation& why, std::initializer_list<const char*> parts) {
    const std::string text =
        repro::explanation_text(why, FailureLog().outcome().process_names, {}, 10'000);
    for (const char* part : parts) {
        INFO(text << "expected: " << part);
        CHECK(contains(text, part));
    }
}

constexpr const char* unknown = "does not know the cause";

TEST_CASE("explain: a truncation is shown, and blamed only if the entries agreed") {
    for (const std::uint64_t had : {1, 2}) {
        FailureLog log;
        log.at(10, n1, entry_of(2)).at(11, n2, entry_of(had));
        log.at(12, n1, events::LogDurable{seventh, Term(2)});
        log.at(13, n2, events::Truncated{seventh}).at(13, n2, entry_of(2));
        log.sent(14, n2, n1, 1).taken(15, n1, n2, 1);
        log.at(15, n1, events::Answered{of_a, {}, {}, seventh, job, worker_a, {}, {}});
        says(log.why(PropertyId::Quorum1),
             {"removes its log entries from index 7", "sends to n1: keep-alive session=2\n",
              had == 2 ? "without a conflict"
                       : "n2 and n3 had not reported entry 7 as stored. Lock"});
    }
}

TEST_CASE("explain: a follower is blamed for a wrong entry only if its leader had another") {
    for (const std::uint64_t leaders : {1, 2}) {
        FailureLog log;
        log.at(1, n3, entry_of(1)).at(2, n2, entry_of(leaders)).election(3, n2, 3);
        const properties::Witness first =
            log.at(4, n1, events::Applied{seventh, Term(2), 2}).witness();
        log.at(4, n2, events::Applied{seventh, Term(2), 2});
        log.at(5, n3, events::CommitAdvanced{seventh, Term(3), 1, false});
        says(log.at(5, n3, events::Applied{seventh, Term(1), 1})
                 .why(PropertyId::Raft5, 0, "it was not so", "", {first}),
             {"n1 and n3 have", "n3 an entry of term 1",
              leaders == 2 ? "differs from its leader's" : unknown});
    }
}

TEST_CASE("explain: a lost commit is blamed on its leader only if the entry was older") {
    for (const std::uint64_t term : {1, 3}) {
        FailureLog log;
        log.at(1, n1, entry_of(term)).at(2, n1, events::CommitAdvanced{seventh, Term(3), 1, true});
        says(log.election(3, n2, 4).why(PropertyId::Raft4),
             {"committed up to index 7", term == 1 ? "by counting its copies" : unknown});
    }
}

TEST_CASE("explain: an unanswered request shows whom the client asked") {
    FailureLog log;
    log.election(1, n1, 1).at(2, worker_a, events::OpenSent{{}, {}, true});
    log.at(3, n2, sim::Paused{}).sent(8'500, worker_a, n2, 1).at(8'600, n1, entry_of(1));
    log.at(8'700, n3, events::VoteCast{}).settings().disk.sync_max = seconds(9);
    says(log.why(PropertyId::Avail1, 0, "client worker-a tried at 0.002000 s", "open-unanswered",
                 {worker_a, sim::SimTime{} + milliseconds(2)}),
         {"asks for a session", "is paused", "n2 (1 sent, 0 received)", "none to the leader n1",
          "committed none", "often split", unknown});
}

TEST_CASE("explain: split votes are blamed only if they repeat") {
    FailureLog log;
    for (std::uint64_t term = 1; term <= 3; ++term) {
        const auto ms = static_cast<std::int64_t>(term) * 1'000;
        log.at(ms, n1, events::VoteCast{Term(term), n1})
            .at(ms, n2, events::VoteCast{Term(term), n2});
        says(log.why(PropertyId::Avail3, 0, "", "elections-too-long"),
             {term < 3 ? unknown : "split the vote"});
    }
}

TEST_CASE("explain: a jumped queue names both waiters and their places") {
    FailureLog log;
    log.begin(n1).at(800, n1, events::Queued{job, of_a, RequestSeq(1), LogIndex(5), 0});
    log.at(900, n1, events::Queued{job, of_b, RequestSeq(1), LogIndex(6), 1});
    log.at(950, n1, events::Granted{job, of_b, RequestSeq(1), FencingToken(7)});
    says(log.why(PropertyId::Lock4, 0, "", "queue-jumped", {of_a, of_b, RequestSeq(1)}),
         {"in place 1, and still waits", "in place 2, and gets the lock", "keep its place"});
}

TEST_CASE("explain: a long name is cut, and the verb behind it stays") {
    const std::string note =
        world::with_short_names("makes call 7 at n3: POST /locks/" + std::string(1'024, 'x') +
                                R"(/revoke {"immediately":true})");
    CHECK(note.size() < 100);
    CHECK_THAT(note, Catch::Contains("POST /locks/xxx") && Catch::Contains(".../revoke"));
}

TEST_CASE("explain: earlier events of the same request are shown") {
    FailureLog log;
    log.begin(n1).at(800, n1, events::Queued{job, of_b, RequestSeq(4), seventh, 0});
    log.at(810, store, events::CallAccepted{9, 1, FencingToken(4), true});
    for (int i = 1; i < 9; ++i) log.renewal(i * 1'000L, n1, i, 1);
    log.at(9'000, store, events::CallAccepted{9, 2, FencingToken(5), true});
    says(log.why(PropertyId::Fence2, 0, "twice", "call-applied-twice"), {"0.810"});
    says(log.why(PropertyId::Lock4, 0, "worker-b (session 3), whose request 4", "queue-jumped",
                 {worker_b, of_b, RequestSeq(4)}),
         {"puts worker-b into the queue"});
}

TEST_CASE("explain: kinds of violations about leases and requests") {
    FailureLog log;
    log.begin(n1).renewal(1'000, n1, 2, 1).at(1'004, worker_a, events::DeadlineMoved{of_a, {}});
    const auto why = [&](PropertyId id, const char* kind) { return log.why(id, 0, "", kind); };
    says(why(PropertyId::Avail1, "usually-late"), {"0.002 s of that at n1", unknown});
    log.at(1'100, n1, events::LimitMet{{}, {}, worker_a, of_a});
    says(why(PropertyId::Avail1, "renewal-refused"), {"no room for renewals"});
    log.at(1'200, n1, events::LeasesCheckpointed{});
    log.at(1'300, n2, events::LeaseInherited{of_a, seconds(2), Term(2)});
    says(why(PropertyId::Lock3, "new-leader-cuts-lease"), {"1.200, after n1 answered", unknown});
    log.at(1'400, worker_b, events::AcquireCalled{job, of_b, RequestSeq(1), {}});
    log.at(1'500, worker_b, events::AcquireReturned{job, of_b, RequestSeq(9), {}});
    says(why(PropertyId::Grant2, "false-limit"), {"Request 1 has waited since 1.400", unknown});
    log.at(9'000, worker_a, events::OpenSent{Nonce(8), SendingNo(3), false});
    log.at(9'001, n1, events::RenewalAnswered{of_a, SendingNo(3), worker_a, Term(1)});
    log.expiry(11'000, n1, 9, 1, 1);
    says(why(PropertyId::Lock3, "answer-did-not-renew"), {"a repeated request for a session"});
    log.renewal(11'010, n1, 4, 1).at(11'020, n1, events::SessionEnded{of_a, {}, {}, {}});
    says(why(PropertyId::Lock3, "answer-did-not-renew"), {"after the expiry had been proposed"});
}

TEST_CASE("explain: kinds of violations about snapshots and disks") {
    FailureLog log;
    const auto why = [&](PropertyId id, const char* kind) {
        return log.why(id, 0, "n2, n1", kind);
    };
    const events::SnapshotSent sent{n2, seventh, Term(1)};
    log.at(1, n2, events::LogDurable{LogIndex(6), Term(1)}).at(2, n1, events::Compacted{seventh});
    log.at(3, n1, sent);
    says(why(PropertyId::Cost1, "snapshot-to-healthy-server"), {"disk up to index 6", unknown});
    log.at(4, n2, sim::ProcessStopped{}).at(5, n1, sent);
    says(why(PropertyId::Cost1, "snapshots-to-dead-server"), {"0.003", "does not answer"});
    log.at(6, n2, events::TornTailCut{0});
    says(why(PropertyId::Raft7, "damaged-log-discarded"), {"its whole log", "unreadable"});
    log.at(7, n2, events::Recovered{}).at(8, n1, events::WouldRecover{});
    says(why(PropertyId::Cost2, "rewrites-queue-up"), {"by a snapshot", "vote=nobody", unknown});
    says(log.why(PropertyId::Avail4, 0, "n2, n1", "follower-not-repaired", {n2}),
         {"n2 had stored its log", unknown});
}

TEST_CASE("explain: a failed assertion has the last steps, and names only a process that ran") {
    FailureLog log;
    CHECK(repro::last_steps(log.outcome(), log.settings()).story.empty());
    log.at(1, n2, events::Truncated{seventh}).sent(2, n1, n2, 1).taken(3, n2, n1, 1);
    log.outcome().simulated = milliseconds(3);
    says(repro::last_steps(log.outcome(), log.settings()),
         {"last steps of n2:", "from index 7 on", "receives from n1: keep-alive"});
    log.outcome().simulated = milliseconds(4);
    repro::FailureFacts facts;
    facts.ended = "assertion failed";
    facts.before_end = repro::last_steps(log.outcome(), log.settings());
    CHECK(contains(repro::failure_report(facts), "last steps:"));
}

}  // namespace lockstep::test::explain::traces
