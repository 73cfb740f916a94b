// Explanations that rebuild the servers' logs, to name the entry, vote or snapshot that went wrong.
#include "tests/repro/explain_logs.hpp"
#include "tests/support/catch.hpp"
#include "tools/repro/explain/failure_report.hpp"
#include "tools/repro/narrator.hpp"

#include <initializer_list>
#include <string>

namespace lockstep::test::explain::replicas {
namespace {

constexpr LogIndex second(2);
constexpr const char* no_cause = "does not know the cause";

/// The hash of an entry is its term.
void store_entry(FailureLog& log, std::int64_t ms, sim::ProcessId server, std::uint64_t term) {
    log.at(ms, server, events::Appended{second, Term(term), term});
    log.at(ms, server, events::LogDurable{second, Term(term)});
}

events::CommitAdvanced commit_of(std::uint64_t entry_term, std::uint64_t term) {
    return {second, Term(term), entry_term, true};
}

events::MembersChanged voters(std::initializer_list<sim::ProcessId> servers) {
    events::MembersChanged members{};
    for (const sim::ProcessId server : servers) members.voters.value |= events::only(server).value;
    return members;
}

void tells(const repro::Explanation& why, std::initializer_list<const char*> parts) {
    const std::string text =
        repro::explanation_text(why, FailureLog().outcome().process_names, {}, 10'000);
    for (const char* part : parts) {
        INFO(text << "expected: " << part);
        CHECK(contains(text, part));
    }
}

/// n1 leads term 3 and commits entry 2 after an answer of n2, whose entry 2 has this term.
FailureLog commit_after_answer(std::uint64_t followers_term) {
    FailureLog log;
    store_entry(log, 1, n2, followers_term);
    store_entry(log.election(2, n1, 3), 3, n1, 3);
    log.sent(4, n2, n1, 1).at(4, n2, events::Truncated{second});  // its answer is under way
    log.taken(5, n1, n2, 1).at(5, n1, commit_of(3, 3));
    return log;
}

}  // namespace

TEST_CASE("explain: a follower is blamed for its answer only if it had another entry") {
    const auto why = [](std::uint64_t term) {
        return commit_after_answer(term).why(PropertyId::Quorum1, 0, "server n1 committed",
                                             "commit-without-quorum");
    };
    tells(why(2), {"n1 committed entry 2 at 0.005, when only n1 had it on disk",
                   "n2 had answered the leader, but had another entry 2, of term 2",
                   "appends entry 2 of term 2", "sends to n1: keep-alive",
                   "a follower that acknowledges entries which differ"});
    tells(why(3), {no_cause});
}

TEST_CASE("explain: a lost grant is traced to the commit that lost it") {
    FailureLog log = commit_after_answer(2);
    log.at(6, n1, events::SessionOpened{of_a, Nonce(8), seconds(10), worker_a});
    log.at(6, n1, events::SessionOpened{of_b, Nonce(9), seconds(10), worker_b});
    log.grant(7, n1, worker_a, 2).election(20, n2, 4).grant(30, n2, worker_b, 3);
    const auto why = log.why(PropertyId::Lock1, 1);
    tells(why, {"n2 became leader at 0.020 without the committed entry 2", "had another entry 2"});
    CHECK(contains(decisive_step(why), "committed up to index 2"));
}

TEST_CASE("explain: copies are counted among the voters that the leader knows") {
    for (const bool alone : {true, false}) {
        FailureLog log;
        log.at(1, n1, alone ? voters({n1}) : voters({n1, n3}));
        store_entry(log.election(2, n1, 3), 3, n1, 3);
        store_entry(log, 3, n2, 3);
        log.at(4, n1, commit_of(3, 3));
        tells(log.why(PropertyId::Quorum1, 0, "server n1", "commit-without-quorum"),
              {alone ? no_cause : "only n1 had it on disk. The voters were n1 and n3."});
    }
}

TEST_CASE("explain: a commit that can be lost names the earlier term of its entry") {
    FailureLog log;
    for (const auto server : {n1, n2}) store_entry(log, 1, server, 1);
    log.election(2, n1, 3).at(3, n1, commit_of(1, 3));
    tells(log.why(PropertyId::Raft4, 0, "server n1", "commit-can-be-lost"),
          {"Entry 2 is from term 1", "by counting its copies"});
}

TEST_CASE("explain: a proper commit is lost by a careless vote, or by other voters") {
    for (const bool careless : {true, false}) {
        FailureLog log;
        log.election(1, n1, 3);
        for (const auto server : {n1, n2}) store_entry(log, 2, server, 3);
        log.at(3, n1, commit_of(3, 3));
        if (careless) log.at(4, n2, events::VoteCast{Term(4), n3});
        if (!careless) log.at(4, n3, voters({n3}));
        tells(log.election(5, n3, 4).why(PropertyId::Raft4),
              {careless ? "n2 had entry 2, but voted for n3, who lacked it"
                        : "n1 counted on the voters n1, n2 and n3, but n3 on n3"});
    }
}

TEST_CASE("explain: a second leader of a term is blamed as a sole voter only if it was one") {
    for (const bool alone : {true, false}) {
        FailureLog log;
        log.election(1, n1, 3).at(2, n2, alone ? voters({n2}) : voters({n1, n2}));
        tells(log.election(3, n2, 3).why(PropertyId::Raft1),
              {alone ? "n2 was the only voter at 0.003, and began to lead term 3" : no_cause});
    }
}

TEST_CASE("explain: a second vote is shown with the transfer to its candidate") {
    FailureLog log;
    log.at(1, n1, events::TransferBegan{Term(3), n3}).at(2, n1, events::VoteCast{Term(4), n2});
    log.at(3, n1, events::VoteCast{Term(4), n3});
    tells(log.why(PropertyId::Raft6), {"It had begun to hand leadership to n3 at 0.001."});
}

TEST_CASE("explain: a follower that applies its stale entry is compared with its leader") {
    FailureLog log;
    store_entry(log, 1, n2, 2);
    store_entry(log.election(2, n1, 3), 3, n1, 3);
    log.sent(4, n1, n2, 1).taken(5, n2, n1, 1).at(5, n2, events::Applied{second, Term(2), 1});
    tells(log.why(PropertyId::Raft5, 0, "server n2 committed", "commits-differ"),
          {"receives from n1", "n2 has an entry 2 of term 2, but its leader n1 has one of term 3"});
}

TEST_CASE("explain: an installed snapshot is compared with the entry that it was taken of") {
    for (const std::uint64_t term : {2, 3}) {
        FailureLog log;
        store_entry(log, 1, n1, 3);
        log.at(2, n1, events::Compacted{second});
        log.at(3, n2, events::SnapshotInstalled{second, Term(term), term, 0});
        tells(log.why(PropertyId::Raft5, 0, "server n2 committed", "commits-differ"),
              {term == 2 ? "snapshot of entry 2 of term 3. n2 received it with term 2" : no_cause});
    }
}

TEST_CASE("explain: votes count only if they come from the voters in the candidate's log") {
    FailureLog log;
    log.at(1, n1, voters({n1, n3}));
    for (const auto server : {n1, n2}) log.at(2, server, events::VoteCast{Term(4), n1});
    tells(log.election(3, n1, 4).why(PropertyId::Raft8),
          {"only 1 of the 2 votes", "voters n1, n3", "other voters than those in its log"});
}

TEST_CASE("explain: a shutdown is told with the server's last input and its transfer") {
    FailureLog log;
    store_entry(log.election(1, n1, 3), 1, n1, 3);
    log.at(2, n1, events::TransferBegan{Term(3), n3}).at(3, n1, events::VoteCast{Term(4), n1});
    log.sent(4, n2, n1, 1).taken(5, n1, n2, 1);
    log.outcome().log.push_back({sim::SimTime{} + milliseconds(5), n1,
                                 harness::MessageLine{"shuts itself down: no reason", true}});
    log.at(5, n1, sim::ProcessStopped{});
    const auto why = log.why(PropertyId::Avail1, 0, "server n1 shut", "server-shut-down");
    tells(why, {"just after n1 receives from n2: keep-alive",
                "n1 was a candidate in term 4. It had begun to hand leadership to n3 at 0.002"});
    CHECK(why.story.back().text == "shuts itself down: no reason");
}

TEST_CASE("explain: the story of a replica's crash reaches back beyond its routine") {
    FailureLog log;
    log.at(1, n2, voters({n1, n2})).at(2, n2, events::Compacted{second});
    for (int ms = 10; ms < 50; ++ms) {
        log.sent(ms, n1, n2, ms).taken(ms, n2, n1, ms);
        store_entry(log, ms, n2, 1);
    }
    log.sent(59, n1, n2, 59).taken(60, n2, n1, 59).outcome().simulated = milliseconds(60);
    const auto steps = repro::last_steps(log.outcome(), log.settings());
    tells(steps, {"voters n1", "up to index 2 by a snapshot", "just after n2 receives from n1"});
    CHECK(steps.story.size() == 4);
}

TEST_CASE("explain: a crash names the change of members that is not committed") {
    const auto cause = [](std::uint64_t commit) {
        FailureLog log;
        events::MembersChanged change = voters({n1, n2});
        change.index = LogIndex(7);
        log.at(1, n2, change)
            .at(2, n2, events::CommitAdvanced{LogIndex(commit), Term(1), 1, false});
        log.sent(3, n1, n2, 1).taken(4, n2, n1, 1).outcome().simulated = milliseconds(4);
        return repro::last_steps(log.outcome(), log.settings()).cause;
    };
    CHECK(cause(6).ends_with("Entry 7 changes the members, and n2 had not committed it."));
    CHECK(!cause(7).contains("Entry 7"));
}

TEST_CASE("explain: an operator that cannot finish is shown with each server's members") {
    FailureLog log;
    log.election(1, n1, 1).at(2, n2, voters({n1, n2})).at(3, n1, voters({n1, n2}));
    log.at(4, n1, voters({n2}));
    log.at(5, store,
           events::ChangeTold{events::ChangeKind::Remove, n1, events::ChangeStatus::Begun});
    log.at(6, n1, voters({n2}));  // again, as after a restart
    for (int ms = 10; ms < 50; ++ms) log.at(ms, worker_a, events::OpenSent{});
    log.outcome().end = harness::End::Stuck;
    const auto steps = repro::last_steps(log.outcome(), log.settings());
    tells(steps, {"did not finish", "is elected", "voters n1, n2", "voters n2\n", "remove n1"});
    CHECK(steps.story.size() == 4);
    CHECK(steps.story.at(2).at == sim::SimTime() + milliseconds(4));
}

TEST_CASE("explain: a server that lags behind its inbox is named if a time limit passes soon") {
    const auto cause = [](std::int64_t ms) {
        FailureLog log;
        log.settings().election_max = seconds(1);
        log.election(1, n1, 1).outcome().log.push_back(
            {sim::SimTime() + milliseconds(2), n2,
             harness::MessageLine{.text = "lags behind its inbox: 40 wait",
                                  .is_note = true,
                                  .note = world::NoteKind::Lag}});
        log.at(ms, n1, events::Appended{second, Term(1), 1});
        return log.why(PropertyId::Avail4, 0, "server n2 did not have", "follower-lags").cause;
    };
    CHECK(contains(cause(1'000), "At 0.002, n2 lags behind its inbox: 40 wait."));
    CHECK(!contains(cause(100'000), "inbox"));
}

TEST_CASE("explain: a flood of messages is counted") {
    FailureLog log;
    log.sent(1, n2, n1, 1).sent(2'000, n2, n1, 2);
    for (int number = 3; number < 8; ++number) log.sent(2'500, n1, n2, number);
    log.outcome().end = harness::End::Stuck;
    log.outcome().is_flooded = true;
    tells(repro::last_steps(log.outcome(), log.settings()),
          {"6 messages were sent in the last second; 5 of them were", "from n1 to n2"});
}

}  // namespace lockstep::test::explain::replicas
