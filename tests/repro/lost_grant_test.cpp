#include "tools/repro/explain/lost_grant.hpp"

#include "tests/repro/explain_logs.hpp"
#include "tests/support/catch.hpp"

#include <string>
#include <vector>

namespace lockstep::test::explain::lost_grant {
namespace {

void commit(FailureLog& log, std::int64_t ms, std::uint64_t index,
            const std::vector<sim::ProcessId>& servers) {
    for (const sim::ProcessId server : servers) {
        log.at(ms, server, events::Appended{LogIndex(index), Term(1), index});
        log.at(ms, server, events::LogDurable{LogIndex(index), Term(1)});
    }
    log.at(ms, n1, events::CommitAdvanced{LogIndex(index), Term(1), index, true});
    log.at(ms, n1, events::Applied{LogIndex(index), Term(1), index});
}

/// n1 commits the entries 2 to 5, of which 4 is a grant. n3 gets only those up to `last_of_n3`.
FailureLog grant_and_crash(std::uint64_t last_of_n3) {
    FailureLog log;
    log.election(1, n1, 1);
    for (std::uint64_t index = 2; index <= 5; ++index) {
        const auto ms = static_cast<std::int64_t>(index) * 10;
        commit(log, ms, index, index <= last_of_n3 ? std::vector{n1, n2, n3} : std::vector{n1, n2});
        if (index == 2)
            log.at(ms, n1, events::SessionOpened{of_a, Nonce(8), seconds(10), worker_a});
        if (index == 3)
            log.at(ms, n1, events::SessionOpened{of_b, Nonce(9), seconds(10), worker_b});
        if (index == 4) log.grant(ms, n1, worker_a, 4);
    }
    sim::ProcessStopped killed{};
    killed.how = sim::CrashKind::Kill;
    return log.at(60, n1, killed);
}

FailureLog& elect_n3(FailureLog& log, std::uint64_t last) {
    log.at(70, n2, events::VoteCast{Term(2), n3});
    return log.at(80, n3, events::BecameLeader{Term(2), LogIndex(last), last});
}

repro::LostInFailover loss_in(FailureLog& log) {
    properties::Violation violation{};
    violation.at = log.outcome().log.back().at;
    return repro::lost_in_failover(log.outcome(), log.settings(), violation);
}

TEST_CASE("explain: a lost grant has the same story, whichever property notices it") {
    using enum PropertyId;
    for (const auto& [id, events_after] :
         {std::pair(Raft4, 2U), {Grant1, 1U}, {Lock1, 1U}, {Lock2, 1U}, {Belief1, 0U}}) {
        FailureLog log = grant_and_crash(2);
        const auto why = elect_n3(log, 2).grant(90, n3, worker_b, 6).why(id, events_after);
        CHECK(why.harm ==
              "worker-a's grant of job (token 4) is lost: the new leader n3 does not have it");
        REQUIRE(why.story.size() == (id == Raft4 ? 5 : 6));
        CHECK(why.story[0].text ==
              "grants job to worker-a, token 4; log entry 4 reaches n1 and n2, but not n3");
        CHECK(why.story[2].text.starts_with("is killed"));
        CHECK(decisive_step(why) == "votes for n3, whose log is shorter: it ends at entry 2");
        CHECK(contains(why.story[4].text, "a failover from n1; worker-a's grant is LOST"));
        CHECK(contains(why.cause, "n2 had entry 4, but voted for n3"));
    }
}

TEST_CASE("explain: a grant that a restart lost does not blame the vote") {
    FailureLog log = grant_and_crash(3);
    events::Recovered recovered{};
    recovered.last_index = LogIndex(3);
    recovered.last_hash = 3;
    const auto why = elect_n3(log.at(65, n2, recovered), 3).why(PropertyId::Raft4);
    CHECK(why.harm.starts_with("worker-a's grant of job (token 4) is lost"));
    CHECK(contains(why.looks_like, "lost in a restart"));
}

TEST_CASE("explain: a grant is lost only if the new leader lacks its entry") {
    using enum repro::LostInFailover;
    FailureLog kept = grant_and_crash(4);
    CHECK(loss_in(elect_n3(kept, 4)) == NoGrant);
    CHECK_FALSE(shows_step(kept.why(PropertyId::Raft4), "LOST"));
    FailureLog held = grant_and_crash(3);
    CHECK(loss_in(elect_n3(held, 3)) == HeldGrant);
    FailureLog ended = grant_and_crash(3);
    ended.at(61, n2, events::Released{job, of_a, RequestSeq(2), FencingToken(4), LogIndex(5)});
    CHECK(loss_in(elect_n3(ended, 3)) == EndedGrant);
}

TEST_CASE("explain: only an unplanned change of the leader is a failover") {
    const auto is_failover = [](FailureLog log, sim::ProcessId next) {
        return shows_step(log.election(9, next, 2).why(PropertyId::Raft1), "failover");
    };
    FailureLog log;
    CHECK_FALSE(is_failover(log, n2));
    CHECK(is_failover(log.election(1, n1, 1), n2));
    CHECK_FALSE(is_failover(log, n1));
    CHECK_FALSE(is_failover(log.at(2, n1, events::TransferBegan{Term(1), n2}), n2));
    CHECK(is_failover(log, n3));
    CHECK(is_failover(log.at(3, n1, events::TransferAborted{}), n2));
}

}  // namespace
}  // namespace lockstep::test::explain::lost_grant
