#include "properties/audit/call_audit.hpp"
#include "properties/audit/resource_audit.hpp"
#include "properties/audit/server_audit.hpp"
#include "properties/audit/table_audit.hpp"
#include "tests/runs/objection_to.hpp"
#include "tests/support/catch.hpp"

#include <string>

/// Each case shows an audit a correct step, and the same step with an effect added or left out.
namespace lockstep::audit::tests {

/// A follower of a group of two, with its audit.
struct Audited {
    static server::Config settings() {
        server::Config made;
        made.raft.self = NodeId(1);
        made.raft.members = {NodeId(1), NodeId(2)};
        return made;
    }
    /// Makes a step, lets `tamper` change its effects, and returns the audit's objection.
    std::string step(const server::Input& input, LocalTime now, auto&& tamper) {
        effects.clear();
        audit.before(input, now);
        server.step(server::Input(input), now, effects);
        tamper(effects);
        return objection_to([&] { audit.after(effects, now); });
    }

    const server::Config config = settings();
    server::Effects effects;
    server::Server server{config, {}, Prng(1), {}, effects};
    TableAudit table;
    ServerAudit audit{server, config, table};
};

constexpr auto untouched = [](server::Effects&) {};

TEST_CASE("audit: a server must store its vote") {
    const server::Input vote =
        server::PeerMessage{NodeId(2), raft::VoteRequest{Term(1), {}, {}, false}};
    CHECK(Audited().step(vote, {}, untouched).empty());
    CHECK(Audited().step(vote, {}, [](server::Effects& effects) { effects.persist.clear(); }) ==
          "disk-and-memory-agree");
}

TEST_CASE("audit: a pre-vote needs a complete log") {
    const auto grants = [](server::Effects& effects) {
        std::get<raft::VoteReply>(effects.to_peers.at(0).message).granted = true;
    };
    const auto objection = [](LogIndex last, auto&& tamper) {
        Audited voter;
        raft::AppendRequest append;
        append.term = Term(1);
        append.entries.push_back({LogIndex(1), Term(1), {}});
        voter.step(server::PeerMessage{NodeId(2), append}, {}, untouched);
        voter.step(server::Persisted{voter.effects.persist.back().id}, {}, untouched);
        const raft::VoteRequest request{Term(2), last, Term(last.value), true};
        return voter.step(server::PeerMessage{NodeId(2), request}, {}, tamper);
    };
    CHECK(objection(LogIndex(0), untouched).empty());
    CHECK(objection(LogIndex(1), grants).empty());
    CHECK(objection(LogIndex(0), grants) == "pre-vote-needs-complete-log");
}

TEST_CASE("audit: a request gets one answer, which need not come in the same step") {
    const server::Input open = server::ClientRequest{NodeId(9), wire::Open{}};
    const LocalTime later = LocalTime() + seconds(3);
    Audited answers;
    CHECK(answers.step(open, {}, untouched).empty());
    CHECK(answers.step(server::Tick{}, later, untouched).empty());

    Audited silent;
    CHECK(silent.step(open, {}, [](server::Effects& effects) { effects.replies.clear(); }).empty());
    CHECK(silent.step(server::Tick{}, later, untouched) == "one-answer-for-each-request");

    const auto twice = [](server::Effects& effects) {
        effects.replies.push_back(effects.replies.at(0));
    };
    CHECK(Audited().step(open, {}, twice) == "one-answer-for-each-request");
}

TEST_CASE("audit: a final answer to an operator must be true") {
    using events::ChangeKind;
    using events::ChangeStatus;
    const Audited follower;
    const auto objection = [&](ChangeKind kind, ChangeStatus status) {
        return objection_to(
            [&] { check_answer(follower.server.replica(), NodeId(1), {kind, NodeId(2)}, status); });
    };
    CHECK(objection(ChangeKind::Promote, ChangeStatus::Done).empty());
    CHECK(objection(ChangeKind::Remove, ChangeStatus::Busy).empty());
    CHECK(objection(ChangeKind::Remove, ChangeStatus::Done) == "operator-hears-truth");
    CHECK(objection(ChangeKind::Remove, ChangeStatus::NotAMember) == "operator-hears-truth");
}

TEST_CASE("audit: a client may repeat a request, but must not invent a result") {
    client::Config config;
    config.servers = {NodeId(1), NodeId(2)};
    client::Client client(config, Prng(1));
    client::Effects effects;
    client.open({}, effects);
    const auto audit = [&] { CallAudit(client).after(effects, nullptr, {}); };
    effects.send.push_back(effects.send.at(0));
    CHECK(objection_to(audit).empty());
    effects.notices.emplace_back(client::ReleaseDone{});
    CHECK(objection_to(audit) == "one-result-for-each-call");
}

TEST_CASE("audit: a table must keep the limits of the model") {
    const bool other_limit = GENERATE(false, true);
    lock::Table table({other_limit ? 0U : 1U});
    LockModel model({1});
    lock::Outcome out;
    const lock::Command open = lock::Open{Nonce(1), seconds(1), NodeId(9)};
    table.apply(open, LogIndex(1), Term(1), out);
    const LockModel::Told told = model.apply(open, LogIndex(1), Term(1));
    const std::string expected = other_limit ? "table-follows-model" : "";
    CHECK(objection_to([&] { compare_answers(open, out, told, model); }) == expected);
    CHECK(objection_to([&] { compare_states(table, model); }) == expected);
}

TEST_CASE("audit: a resource must not answer before its write is durable") {
    using resource::Fencing;
    const bool has_synced = GENERATE(false, true);
    resource::Machine store = resource::recover(resource::Kind::Store, Fencing::Fenced, {}).machine;
    ResourceAudit audit(resource::Kind::Store, Fencing::Fenced, store);
    const auto step = [&](const resource::Input& input) {
        resource::Effects effects;
        audit.step(store, input, effects);
    };
    step(resource::Request{NodeId(9), wire::Write{LockId(1), FencingToken(1), 1, 1, 0, 1}});
    if (has_synced) step(resource::Persisted{1});
    // The store alone believes that its disk has answered.
    resource::Effects unseen;
    resource::step(store, resource::Persisted{1}, unseen);
    const resource::Request read{NodeId(9), wire::Read{LockId(1), FencingToken(1), 2}};
    CHECK(objection_to([&] { step(read); }) == (has_synced ? "" : "resource-answers-early"));
}

TEST_CASE("audit: a store must not take an old write again") {
    using resource::Fencing;
    const Fencing fencing = GENERATE(Fencing::Fenced, Fencing::None);
    resource::Machine store = resource::recover(resource::Kind::Store, fencing, {}).machine;
    ResourceAudit audit(resource::Kind::Store, Fencing::Fenced, store);
    const auto write_backwards = [&] {
        for (std::uint64_t n = 2; n > 0; --n) {
            resource::Effects effects;
            const wire::Write write{LockId(1), FencingToken(1), n, n, 0, n};
            audit.step(store, resource::Request{NodeId(9), write}, effects);
        }
    };
    CHECK(objection_to(write_backwards) ==
          (fencing == Fencing::None ? "resource-follows-model" : ""));
}

}  // namespace lockstep::audit::tests
